/** Generates the captions of a replay from the recorded messages. */

import { capital, list, number } from '../english.ts';
import { duration, type Film, LINE, type Line, proven, quorumOf, type Step, twoStories, whoWasTold } from './film.ts';
import type { Moment } from './seats.ts';
import { type Story, summary } from './story.ts';

/** Context that is not in the record: the chat message, and how long its author waited for it. */
export type Known = { line: Line | null; waitedMs?: number | undefined };

const machinesOf = (ids: readonly number[]) => `machine${ids.length === 1 ? '' : 's'} ${list(ids)}`;
const begin = (words: string) => words.charAt(0).toUpperCase() + words.slice(1);
const step = (moment: Moment, what: string, why: string, more: Partial<Step> = {}): Step => ({ ...moment, what, why, ...more });

function agreement(story: Story & { kind: 'agree' }, it: string, { line, waitedMs = 0 }: Known): Step[] {
  const { proposed, heard, kept } = story;
  const members = kept.seats.length;
  const three = number(quorumOf(members));
  const voters = heard.seats.filter((seats, id) => seats[id] === 'a').length;
  const took =
    waitedMs > kept.ms
      ? `The vote took ${Math.ceil(kept.ms)} of the ${waitedMs} ms that you waited.`
      : `The vote took ${duration(kept.ms)}.`;
  return [
    step(
      proposed,
      `Machine ${proposed.leader} leads, and gives ${it} its place.`,
      `It passes ${it} on. ${line?.isMine === true ? 'Your' : 'The writer’s'} signature is on it, so nobody can change a word.`,
    ),
    step(heard, `Round one: ${voters === members ? 'all ' : ''}${number(voters)} heard the same.`, 'Each one told the others.'),
    step(kept, `Round two: ${three} have counted ${three}. Each keeps ${it}.`, took, { more: line ? 'proof' : undefined }),
  ];
}

function lie({ told, kept, machine }: Story & { kind: 'lies' }, it: string): Step[] {
  const [one, other, both] = [whoWasTold(told, 'A'), whoWasTold(told, 'B'), whoWasTold(kept, 'D')];
  const says = one.length === 0 ? 'It says to' : `To ${machinesOf(one)} it says ${it}, and to`;
  const witness = both.length === 0 ? 'Together they have' : `Machine ${both[0]} has`;
  return [
    step(
      told,
      `In round two, machine ${machine} tells two stories.`,
      `${says} ${machinesOf(other)} something that nobody wrote.`,
      { notes: twoStories(told, it, 'another one') },
    ),
    step(
      kept,
      `Even without its votes, the others count ${number(quorumOf(kept.seats.length))}.`,
      `So each keeps ${it}. ${witness} both stories, signed by machine ${machine}${both.length === 0 ? '' : ', and shows them'}.`,
      { notes: { [machine]: 'Signed both.' }, isStruck: true, more: 'signatures' },
    ),
  ];
}

function leadersLie({ proposed, heard, replaced, kept, machine }: Story & { kind: 'leader' }, it: string): Step[] {
  const notes = twoStories(proposed, it, 'another one');
  const asked = `${capital(quorumOf(heard.seats.length))} asked for it. One voice would not be enough: it could be a liar’s.`;
  const last = kept && step(kept, 'A new leader means a new vote.', 'Each keeps the same version.', { notes: proven(kept) });
  return [
    step(proposed, `Machine ${machine} leads, and lies.`, `It gives out two versions of ${it}.`, { notes }),
    step(
      heard,
      'Round one gives it away.',
      `They tell each other what they heard. Two versions, and machine ${machine} signed both.`,
      { notes, more: 'signatures' },
    ),
    step(replaced, `So machine ${replaced.leader} leads now.`, asked, { notes: proven(replaced), more: 'order' }),
    ...(last ? [last] : []),
  ];
}

function change({ missed, replaced, kept, machine }: Story & { kind: 'dies' }, it: string): Step[] {
  const three = capital(quorumOf(missed.seats.length));
  const isSilent = missed.silent.includes(machine);
  const notes = isSilent ? {} : { [machine]: 'It kept the others waiting.' };
  const [what, why] = isSilent
    ? ['fell silent', 'Leaders give a sign of life ten times a second. The others miss it.']
    : ['was too slow', 'The others wait only so long for a leader.'];
  const last = kept && step(kept, `${begin(it)} is late, not lost.`, `${three} are enough.`, { notes });
  return [
    step(missed, `Machine ${machine} led, and ${what}.`, why, { notes }),
    step(replaced, `${three} said “next”: machine ${replaced.leader} leads.`, 'They take turns in a fixed order.', {
      notes,
      more: 'order',
    }),
    ...(last ? [last] : []),
  ];
}

function madeUp({ answered, machine }: Story & { kind: 'made' }, it: string): Step[] {
  const { leader, liars, silent, seats } = answered;
  const noteOf = (id: number) =>
    id === machine ? 'It answered:\nsomething else' : seats[id] === '' ? 'It gave no answer.' : `It answered:\n${it} is kept`;
  const enough = number(seats.length - quorumOf(seats.length) + 1);
  return [
    {
      ...{ leader, liars, silent, seats: seats.map(() => '') },
      notes: Object.fromEntries(seats.map((_, id) => [id, noteOf(id)])),
      what: `Machine ${machine} made up an answer.`,
      why: `Your page believes only what ${enough} machines say alike.`,
    },
  ];
}

function split({ proposed, kept }: Story & { kind: 'split' }): Step[] {
  const { liars, seats } = kept;
  const notes = Object.fromEntries(liars.map((id) => [id, 'Signed both.']));
  const [who, whose] = liars.length > 1 ? ['They tell', 'theirs'] : [`Machine ${liars[0]} tells`, 'the liar’s'];
  return [
    step(
      proposed,
      `${who} each honest machine another line.`,
      `Its own vote and ${whose} make ${number(quorumOf(seats.length))}.`,
      { notes },
    ),
    step(kept, 'When the two compare, it is too late.', 'Each had enough votes, and kept its line without waiting.', { notes }),
  ];
}

function stepsOf(story: Story, known: Known): Step[] {
  const it = known.line?.isMine === true ? 'your line' : 'the line';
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

/**
 * Turns a story into a film with the header `title` and `how`. Omit `known` if the story did not
 * happen in this chat.
 */
export function replay(story: Story, title: string, how: string, known?: Known): Film {
  const text = known?.line?.text ?? '';
  const subject = text !== '' ? `“${text}”` : story.kind === 'dies' ? summary(story) : 'a line of the chat';
  const film = { title, how, answers: LINE, subject, steps: stepsOf(story, known ?? { line: null }) };
  return known === undefined ? film : { ...film, here: known };
}
