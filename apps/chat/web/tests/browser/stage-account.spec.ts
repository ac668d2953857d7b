/**
 * Plays a random sequence of lies, repairs and kills on a real demo, and compares the Stage's
 * labels with what the replicas report about themselves. `OUTVOTE_SEED` and `OUTVOTE_STEPS` choose
 * the sequence and its length.
 */

import { expect, type Page } from '@playwright/test';
import { utf8 } from 'outvote-client/encoding';
import { digest } from 'outvote-client/verify';
import type { Demo, ReplicaStatus } from '../support/demo.ts';
import { post } from '../support/page.ts';
import { test } from '../support/real.ts';

/** The default sequence repeats a lie, has a censor, and replaces and kills the serving replica. */
const SEED = process.env['OUTVOTE_SEED'] ?? '816';
const STEPS = Number(process.env['OUTVOTE_STEPS'] ?? 5);
const MOVES = ['corrupt-answers', 'equivocate', 'censor', 'mute', 'repeat', 'kill'] as const;

type Move = (typeof MOVES)[number];
/** `said` is the message that the present liar has had a chance to lie about. */
type World = { page: Page; demo: Demo; said: string | null };
type Labels = Record<'notice' | 'footer' | 'line' | 'chip', string> & { boxes: string[] };

const random = (step: number, what: string, below: number) => (digest(utf8(`${SEED} ${step} ${what}`))[0] ?? 0) % below;
const faultyIn = (replicas: readonly ReplicaStatus[]) => replicas.find(({ behaviour }) => behaviour !== 'honest');

/** Runs in the page. Leaves any replay, and reads all labels of the live view at one moment. */
async function readLabels(): Promise<Labels> {
  [...document.querySelectorAll<HTMLElement>('.stage-bar .link')].find((one) => one.innerText === 'Back to live')?.click();
  await new Promise(requestAnimationFrame);
  const words = (element: Element | null) => (element?.textContent ?? '').replace(/\s+/g, ' ').trim();
  return {
    boxes: [...document.querySelectorAll('.present .machine')].map(words),
    notice: words(document.querySelector('.notice')),
    footer: words(document.querySelector('.try')),
    line: words(document.querySelector('main .slot')),
    chip: document.querySelector('.chip')?.getAttribute('title') ?? '',
  };
}

/** Runs in the page. A lie is only offered while the replay of a change of leader plays. */
function playedSubject(): string {
  [...document.querySelectorAll<HTMLElement>('.stage-bar .link')].find((one) => one.innerText === 'New replay')?.click();
  return document.querySelector('.subject')?.textContent ?? '';
}

/** Returns the patterns for a faulty replica's box, the notice and the footer. */
function faultyLabels({ id, behaviour, observer }: ReplicaStatus, leader: number, said: string | null): string[] {
  const told = `Machine ${id} was told to lie`;
  if (behaviour === 'mute') {
    const notice = `Machine ${leader} is the new leader|Machine ${id} is offline`;
    return ['offline (since|not responding)', notice, `Start machine ${id} again`];
  } else if (observer) {
    return ['liar caught and outvoted', `Machine ${id} signed two conflicting votes`, `Machine ${id} has lost its vote`];
  } else if (behaviour === 'equivocate') {
    return ['liar was told to lie', `Machine ${id} will lie from now on`, told];
  } else if (behaviour === 'corrupt-answers') {
    // The web app's own queries may get a false answer before anybody has written.
    return said === null
      ? ['liar (was told to lie|outvoted)', `Machine ${id} (will make up answers|made up an answer(?!.*slow motion))`, told]
      : ['liar outvoted', `Machine ${id} made up an answer.*slow motion`, told];
  }
  return id === leader
    ? ['liar was told to lie', `Machine ${id} will ignore one person from now on`, told]
    : [
        'liar lost the lead',
        `Machine ${id} ignored ${said === null ? 'a' : '(a|your)'} message, and lost the lead.*Replay`,
        told,
      ];
}

/** Waits until each label says what the replicas say. They are asked again for every attempt. */
async function expectTruth({ page, demo, said }: World): Promise<void> {
  await expect(async () => {
    const replicas = await demo.replicas();
    const faulty = faultyIn(replicas);
    const views = replicas.filter((one) => one !== faulty).map(({ view }) => view);
    const leader = Math.max(...views) % replicas.length;
    const [box, notice, footer] = faulty
      ? faultyLabels(faulty, leader, said)
      : ['', 'All four machines|Machine \\d is back, and has caught up', 'Break it yourself'];
    const isLie = faulty !== undefined && faulty.behaviour !== 'mute';
    const boxOf = (id: number) => (id === faulty?.id ? box : `${id === leader ? 'leader ' : ''}has (\\d+|every) message`);
    const others = replicas.filter(({ id }) => !isLie || id !== faulty.id).map(({ id }) => id);
    const blame = `Machine [${others.join('')}] (sent false|made up|ignored)${faulty?.observer ? '' : '|sent conflicting'}`;
    expect(await page.evaluate(readLabels)).toEqual({
      boxes: replicas.map(({ id }) => expect.stringMatching(`^Machine ${id} ${boxOf(id)}`)),
      notice: expect.stringMatching(`^(${notice})`),
      footer: expect.stringMatching(footer ?? ''),
      line: expect.not.stringMatching(blame),
      chip: expect.stringMatching(isLie ? '^One machine lies' : faulty ? '^Three of four' : '^All four machines agree'),
    });
  }).toPass({ intervals: [100], timeout: 60_000 });
}

async function tell(world: World, id: number, behaviour: string): Promise<void> {
  const { page, demo } = world;
  await demo.run('traitor', String(id), behaviour, '--home', demo.home);
  await expect.poll(async () => (await demo.replicas())[id]?.behaviour).toBe(behaviour);
  world.said = null;
  await expect(page.locator('.narrator', { hasText: 'made up an answer' }), 'the last lie’s replay ends').toHaveCount(0);
  await expectTruth(world);
}

/** Gives a replica a behaviour, and something to lie about. */
async function lie(world: World, id: number, behaviour: string, text: string): Promise<void> {
  const { page } = world;
  await tell(world, id, behaviour);
  await post(page, text);
  world.said = text;
  if (behaviour === 'equivocate') {
    await expect.poll(async () => (await world.demo.replicas())[id]?.observer).toBe(true);
  }
  await expectTruth(world);
  if (behaviour === 'corrupt-answers') {
    await page.locator('.notice').getByRole('button', { name: 'See it in slow motion' }).dispatchEvent('click');
    await expect(page.locator('.subject')).toContainText(text);
    // The next one plays by itself, and is still on the screen when the next step begins.
    await page.evaluate(readLabels);
    await post(page, `${text} Again.`);
    await expect.poll(() => page.evaluate(playedSubject)).toContain(`${text} Again.`);
  }
}

/** Kills a replica's process, which the demo starts again as an honest one. */
async function kill(world: World, { id, pid }: ReplicaStatus): Promise<void> {
  process.kill(pid, 'SIGKILL');
  const restarted = async () => (await world.demo.replicas().catch(() => []))[id]?.pid ?? pid;
  await expect.poll(restarted).not.toBe(pid);
  await expectTruth(world);
}

async function play(world: World, step: number, move: Move): Promise<void> {
  const replicas = await world.demo.replicas();
  const faulty = faultyIn(replicas);
  const chosen = replicas[random(step, 'replica', replicas.length)] as ReplicaStatus;
  if (move === 'kill') {
    // Beside a silent or excluded replica, a kill also ends the quorum for a moment.
    return kill(world, faulty?.observer && chosen === faulty ? (replicas[(chosen.id + 1) % 4] as ReplicaStatus) : chosen);
  }
  if (faulty !== undefined) {
    await tell(world, faulty.id, 'honest');
  }
  const behaviour = move === 'repeat' ? (faulty?.behaviour ?? 'corrupt-answers') : move;
  const id = behaviour === 'censor' ? (await world.demo.leader()).id : move === 'repeat' ? (faulty ?? chosen).id : chosen.id;
  await lie(world, id, behaviour, `Message ${step}.`);
}

test(`each label of the Stage matches the replicas (OUTVOTE_SEED=${SEED} OUTVOTE_STEPS=${STEPS})`, async ({ person, demo }) => {
  test.setTimeout(300_000 + 60_000 * STEPS);
  const page = await person(0, 'Mira');
  const world: World = { page, demo, said: null };
  await post(page, 'Hello.');
  await page.getByRole('button', { name: 'Watch the replay' }).click();
  const captions = await page.evaluateHandle(() => {
    const seen = new Set<string>();
    const note = () => document.querySelectorAll('.notice, .slot').forEach((one) => seen.add(one.textContent));
    new MutationObserver(note).observe(document.body, { subtree: true, childList: true, characterData: true });
    return seen;
  });
  for (let step = 0; step < STEPS; step += 1) {
    const move = MOVES[random(step, 'move', MOVES.length)] as Move;
    await test.step(`step ${step}: ${move}`, () => play(world, step, move));
  }
  const seen = await captions.evaluate((all) => [...all]);
  expect(seen.filter((text) => /No machine|You are offline|Offline\.|No connection/.test(text))).toEqual([]);

  await demo.end();
  await expect(page.locator('.chip')).toHaveAccessibleName('The demo is not responding');
  await expect.poll(async () => (await page.evaluate(readLabels)).notice).toMatch(/^The demo is not responding\..*outvote demo/);
  await expect(page.locator('.present .machine')).toHaveCount(0);
});
