/** Generates the captions of a replay from the recorded messages. */

import { BEHAVIOURS, MORE_BEHAVIOURS } from '../status/behaviours.ts';
import { capital, list, number } from '../text/english.ts';
import { duration, type Film, LINE, type Line, proven, quorumOf, type Step, conflictNotes, recipientsOf } from './film.ts';
import type { Moment } from './ballots.ts';
import { isBlameless, isCensorship, isLeaderOffline, leadersFault, type Story, summary } from './story.ts';

/** Context that is not in the record: the chat message, and how long its author waited for it. */
export type ReplayContext = { line: Line | null; waitedMs?: number | undefined };

const machinesOf = (ids: readonly number[]) => `machine${ids.length === 1 ? '' : 's'} ${list(ids)}`;
const begin = (label: string) => label.charAt(0).toUpperCase() + label.slice(1);
const step = (moment: Moment, what: string, reason: string, more: Partial<Step> = {}): Step => ({
  ...moment,
  what,
  reason,
  ...more,
});

function agreement(story: Story & { kind: 'agree' }, it: string, { line, waitedMs = 0 }: ReplayContext): Step[] {
  const { proposed, received, kept } = story;
  const members = kept.ballots.length;
  const three = number(quorumOf(members));
  const voters = received.ballots.filter((ballots, id) => ballots[id] === 'a').length;
  const took =
    waitedMs > kept.ms
      ? `Voting took ${Math.ceil(kept.ms)} of the ${waitedMs} ms that you waited.`
      : `Voting took ${duration(kept.ms)}.`;
  return [
    step(
      proposed,
      `The leader, machine ${proposed.leader}, proposes ${it}.`,
      `The message carries ${line?.isMine === true ? 'your' : 'its author’s'} signature, so no machine can change it.`,
    ),
    step(
      received,
      `Round one: ${voters === members ? 'all ' : ''}${number(voters)} vote for it.`,
      `${begin(three)} matching votes are a quorum.`,
    ),
    step(kept, `Round two: ${three} confirm the quorum, and ${it} is committed.`, took, { more: line ? 'proof' : undefined }),
  ];
}

function lie({ sent, kept, machine }: Story & { kind: 'lies' }, it: string): Step[] {
  const one = recipientsOf(sent, 'A');
  const other = recipientsOf(sent, 'B');
  const both = recipientsOf(kept, 'D');
  const truth = one.length === 0 ? '' : `a vote for ${it} to ${machinesOf(one)}, and `;
  const witness = both.length === 0 ? 'Together they hold' : `Machine ${both[0]} holds`;
  return [
    step(
      sent,
      `In round two, machine ${machine} casts two conflicting votes.`,
      `It sends ${truth}a vote for an invented message to ${machinesOf(other)}.`,
      { notes: conflictNotes(sent, LINE, it, 'an invented message') },
    ),
    step(
      kept,
      'The other machines are a quorum without it.',
      `They commit ${it}. ${witness} both signed votes, which prove the lie.`,
      { notes: { [machine]: 'Signed both.' }, isCrossedOut: true, more: 'signatures' },
    ),
  ];
}

function leadersLie({ proposed, received, replaced, kept, machine }: Story & { kind: 'leader' }, it: string): Step[] {
  const notes = conflictNotes(proposed, LINE, it, 'another version');
  const asked = `This view change needed ${number(quorumOf(received.ballots.length))} requests, so a liar cannot force one alone.`;
  const last = kept && step(kept, 'The machines vote again.', 'They all commit the same version.', { notes: proven(kept) });
  return [
    step(proposed, `The leader, machine ${machine}, lies.`, `It proposes two versions of ${it}.`, { notes }),
    step(
      received,
      'Round one exposes it.',
      `Each vote includes the signed proposal, so the others see that machine ${machine} signed both.`,
      { notes, more: 'signatures' },
    ),
    step(replaced, `Machine ${replaced.leader} becomes the leader.`, asked, { notes: proven(replaced), more: 'order' }),
    ...(last ? [last] : []),
  ];
}

/** Returns the note in a replaced leader's box, and the reason why the others replaced it. */
function causeOf(story: Story & { kind: 'dies' }, it: string): { note?: string; reason: string } {
  if (isCensorship(story)) {
    return {
      note: `It ignored ${it}.`,
      reason: 'The others have received it too, and notice that the leader does not propose it.',
    };
  } else if (isBlameless(story)) {
    return { note: 'Its time is up.', reason: 'An honest leader can miss the timeout too, if machines are busy or offline.' };
  }
  const { does } = [...BEHAVIOURS, ...MORE_BEHAVIOURS].find(({ name }) => name === story.behaviour) ?? {};
  return isLeaderOffline(story)
    ? { reason: 'A leader sends ten heartbeats a second, and the others notice when they stop.' }
    : {
        note: does === undefined ? 'It kept the others waiting.' : `It was told to ${does}.`,
        reason: 'The others replace a leader that misses their timeout.',
      };
}

function change(story: Story & { kind: 'dies' }, it: string): Step[] {
  const { missed, replaced, kept, machine } = story;
  const three = capital(quorumOf(missed.ballots.length));
  const { note, reason } = causeOf(story, it);
  const notes = note === undefined ? {} : { [machine]: note };
  const last = kept && step(kept, `${begin(it)} is delayed, but not lost.`, `${three} machines are a quorum.`, { notes });
  return [
    step(missed, `The leader, machine ${machine}, ${leadersFault(story, it)}.`, reason, { notes }),
    step(
      replaced,
      `Machine ${replaced.leader} becomes the leader.`,
      `${three} machines asked for this view change. Leaders take turns in a fixed order.`,
      { notes, more: 'order' },
    ),
    ...(last ? [last] : []),
  ];
}

function madeUp({ answered, machine }: Story & { kind: 'made' }, it: string): Step[] {
  const { leader, liars, silent, ballots } = answered;
  const noteOf = (id: number) =>
    id === machine
      ? 'It answered:\nsomething else'
      : ballots[id] === ''
        ? 'It gave no answer.'
        : `It answered:\n${it} is committed`;
  const enough = number(ballots.length - quorumOf(ballots.length) + 1);
  return [
    {
      ...{ leader, liars, silent, ballots: ballots.map(() => '') },
      notes: Object.fromEntries(ballots.map((_, id) => [id, noteOf(id)])),
      what: `Machine ${machine} made up an answer.`,
      reason: `The web app accepts an answer only when ${enough} machines give the same one.`,
    },
  ];
}

function split({ proposed, kept }: Story & { kind: 'split' }): Step[] {
  const { liars, ballots } = kept;
  const notes = Object.fromEntries(liars.map((id) => [id, 'Signed both.']));
  const senders = liars.length > 1 ? 'The liars send' : `Machine ${liars[0]} sends`;
  return [
    step(
      proposed,
      `${senders} each honest machine a different message.`,
      `Together with the false votes, each sees a quorum of ${number(quorumOf(ballots.length))}.`,
      { notes },
    ),
    step(kept, 'The chat is split.', 'The honest machines committed different messages before they could compare votes.', {
      notes,
      isSplit: true,
    }),
  ];
}

function stepsOf(story: Story, known: ReplayContext): Step[] {
  const it = known.line?.isMine === true ? 'your message' : 'the message';
  switch (story.kind) {
    case 'agree':
      return agreement(story, it, known);
    case 'lies':
      return lie(story, it);
    case 'leader':
      return leadersLie(story, it);
    case 'dies':
      return change(story, it);
    case 'made':
      return madeUp(story, it);
    case 'split':
      return split(story);
  }
}

/** Draws the known liars that sent nothing as liars. Any other silent replica counts as offline. */
function withSilentLiars(step: Step, knownLiars: readonly number[]): Step {
  const silentLiars = step.silent.filter((id) => knownLiars.includes(id));
  return {
    ...step,
    liars: [...step.liars, ...silentLiars],
    silent: step.silent.filter((id) => !silentLiars.includes(id)),
    notes: { ...Object.fromEntries(silentLiars.map((id) => [id, 'The others do not need its vote.'])), ...step.notes },
  };
}

/**
 * Turns a story into a film with the header `title` and `how`. Omit `known` if the story did not
 * happen in this chat.
 */
export function replay(story: Story, title: string, how: string, known?: ReplayContext): Film {
  const text = known?.line?.text ?? '';
  const subject = text !== '' ? `“${text}”` : story.kind === 'dies' ? summary(story) : 'a chat message';
  const steps = stepsOf(story, known ?? { line: null }).map((one) => withSilentLiars(one, story.knownLiars ?? []));
  const film = { title, how, answers: LINE, subject, steps };
  return known === undefined ? film : { ...film, here: known };
}
