/**
 * What the narrator says to a moment: what happened, why it was safe, and where the proof is. Made
 * from the record alone.
 */

import { capital, list, number, ordinal, plural } from '../words.ts';
import type { Moment, Scene, Seat, Step, Story } from './story.ts';

export type Said = { what: string; why: string; proof: 'line' | 'evidence' | null };

/** A time as the Stage shows it. */
export function duration(ms: number): string {
  return ms >= 1_000 ? `${(ms / 1_000).toFixed(1)} s` : ms >= 100 ? `${Math.round(ms)} ms` : `${ms.toFixed(1)} ms`;
}

export const SCENES: Readonly<Record<Scene, { name: string; full: string }>> = {
  agree: { name: 'They agree', full: 'They agree' },
  dies: { name: 'One dies', full: 'One dies' },
  lies: { name: 'One lies', full: 'One lies' },
  leader: { name: 'Leader lies', full: 'The leader lies' },
  two: { name: 'Two lie', full: 'Two lie' },
  trust: { name: 'Could I do without all this?', full: 'Could I do without all this?' },
};

export function tell(story: Story, step: Step, line: string): Said {
  const {
    members,
    quorum,
    firstLeader: old,
    liars,
    honest,
  } = { ...story, honest: story.members - story.liars.length - story.silent.length };
  const { leader } = step;
  const liar = `Replica ${liars[0] ?? ''}`;
  const votes = `${capital(quorum)} equal votes`;
  const bearable = Math.floor((members - 1) / 3);
  const tooMany = `${capital(bearable + 1)} liars`;
  const isLate = step.flights.some((flight) => flight.isLate);
  const has = (seats: readonly Seat[] | null, ...kinds: Seat[]) => (seats ?? []).filter((seat) => kinds.includes(seat)).length;
  const isLieSeen = step.seats.some((seats) => has(seats, 'x', 'y', 'd') > 0);
  const stands = step.seats.some((seats) => has(seats, 's') >= quorum);
  const decided = step.seats.flatMap((seats, id) => (Math.max(has(seats, 's'), has(seats, 'x')) >= quorum ? [id] : []));
  const others = Math.max(1, ...step.seats.map((seats) => has(seats, 'x', 'y', 'd')));
  const alone = `Its other story has ${number(others)} vote${others === 1 ? '' : 's'}, and it takes ${number(quorum)}. ${tooMany} would have ${number(bearable + 1)}, and need to mislead only ${machines(quorum - bearable - 1)}.`;
  const isGone = story.silent.includes(old);
  // Of those who decided first.
  const theirs = liars.filter((by) => ['s', 'x'].includes(step.seats[decided[0] ?? -1]?.[by] ?? '')).length;
  const said: Record<Moment, [what: string, why: string, proof?: 'line' | 'evidence']> = {
    passed:
      liars.length > 1
        ? [
            `Now ${number(liars.length)} of ${number(members)} lie.`,
            `They planned it together: each of their two stories begins with ${number(liars.length)} votes, and it takes ${number(quorum)}.`,
          ]
        : [
            `Replica ${leader} leads, so it passes ${line} on.`,
            'A replica is one machine’s copy of the chat. The leader gives the line its place, and may do no more. The clock below starts here.',
          ],
    heard:
      liars.length > 0
        ? [`All have heard ${line}.`, `Now they vote, and ${liar.toLowerCase()} has something in mind.`]
        : ['Each tells the others what it heard.', 'Had somebody heard something else, all would see it now.'],
    sealing: [
      `Whoever heard it ${number(quorum)} times seals its vote.`,
      'The vote is on disk before it leaves, so a power cut cannot undo it.',
    ],
    stands:
      liars.length > 0 && !isLieSeen
        ? [`${votes}, and ${line} stands.`, `Whatever ${liar.toLowerCase()} says now comes too late.`, 'line']
        : liars.length > 0
          ? [
              `${liar} told two stories. ${sentence(line)} stands.`,
              `Cross out its votes: the others still count ${number(honest)}. ${tooMany} would leave ${number(quorum - (members - bearable - 1))} too few.`,
              'evidence',
            ]
          : [
              `${votes}, and ${line} stands.`,
              `Nobody alone can change it: another line would need ${number(quorum)} equal votes, too.${isLate ? ` The ${ordinal(quorum + 1)} was still on its way.` : ''}`,
              'line',
            ],
    all:
      story.scene === 'leader'
        ? [
            `${sentence(line)} stands as it was written.`,
            `Most had backed that version, so the new leader had to keep it. Replica ${old} never leads again.`,
            'line',
          ]
        : story.scene === 'dies'
          ? [
              `${sentence(line)} arrived, once.`,
              isGone
                ? `${capital(honest)} are enough. Were one more missing, new lines would wait. When replica ${old} comes back, it learns what it missed.`
                : 'A leader can hold back what somebody writes for a moment, and no longer.',
              'line',
            ]
          : [
              `${capital(honest)} have it.`,
              `Somebody wrote one line, and ${number(honest)} machines now keep the same one.`,
              'line',
            ],
    silent: isGone
      ? [`Replica ${old} fell silent.`, 'It led, so new lines wait for a moment.']
      : [`Replica ${old} leads, and passes nothing on.`, `So ${line} waits for a moment.`],
    missed: isGone
      ? ['The others miss it.', 'Whoever has heard nothing for half a second says so.']
      : [`The others miss ${line}.`, 'It was sent to more than the leader. Whoever waits for it too long says so.'],
    leads:
      liars.length > 0
        ? [
            `The leader lied, so replica ${leader} leads now.`,
            `The others compared what they had heard. Replica ${old} had signed two versions of one line.`,
            'evidence',
          ]
        : [
            `${capital(quorum)} ${isGone ? 'missed' : 'gave up on'} replica ${old}, so replica ${leader} leads now.`,
            `It took ${duration(step.ms)}. A line that was under way is late, not lost: the new leader passes it on.`,
          ],
    told: stands
      ? [`${liar} told two stories. ${sentence(line)} stands.`, alone, 'evidence']
      : [`${liar} votes for two things.`, alone],
    caught: [
      'The lie has a price.',
      `Both stories carry its signature, and everybody keeps that proof. ${liar} votes no more, and never leads.`,
      'evidence',
    ],
    versions: [
      `Replica ${old} leads, and gives out two versions.`,
      story.scene === 'trust'
        ? `These ${number(members)} machines trust each other, so a majority decides: ${number(quorum)} equal votes.`
        : 'None of the others knows that yet.',
    ],
    compared: [
      'They show each other what they heard.',
      `Two versions, and replica ${old} signed both. That is a proof.`,
      'evidence',
    ],
    waits: [
      `Here the promise ends. ${sentence(line)} waits.`,
      `${plural(honest, 'honest replica is', 'honest replicas are')} left, and it takes ${number(quorum)} equal votes. ${bears(members, bearable)}`,
    ],
    misled: [
      `Replica ${decided[0] ?? ''} counts ${number(quorum)} equal votes.`,
      `${capital(theirs)} of them are the liars’, so it was enough to mislead ${machines(quorum - theirs)}.`,
    ],
    split: [
      'Here the promise ends: the chat splits.',
      `Replicas ${list(decided)} each count ${number(quorum)} equal votes, for different lines. ${bears(members, bearable)}`,
    ],
    believed: [
      `Replica ${decided[0] ?? ''} has ${number(quorum)} equal votes after ${duration(step.ms)}.`,
      `A majority that believes what it is told is fast. It also goes on when ${number(members - quorum)} of ${number(members)} crashes.`,
    ],
    apart: [
      'One liar splits them.',
      `${liar} voted for both versions. Replicas ${list(decided)} each count ${number(quorum)} equal votes, and keep different histories.`,
    ],
    late: [
      'They compare, too late.',
      `Both versions carry the signature of ${liar.toLowerCase()}, and both were believed. Such trust is enough when all machines are yours.`,
    ],
  };
  const [what, why, proof = null] = said[step.moment];
  return { what, why, proof };
}

function machines(count: number): string {
  return `${number(count)} replica${count === 1 ? '' : 's'}`;
}

/** The one rule, and what it leaves in this scene: seen at every step. */
export function ruleIn({ scene, members, quorum, liars, silent }: Story): { rule: string; leaves: string } {
  const rule = `${capital(quorum)} equal votes decide.`;
  const left = members - liars.length - silent.length;
  if (scene === 'trust') {
    return { rule, leaves: 'Whoever votes is believed.' };
  }
  const who = `${capital(left)} ${liars.length > 0 ? 'honest' : left === members ? 'vote' : 'left'}`;
  const spare = left - quorum;
  return {
    rule,
    leaves: `${who}, ${spare < 0 ? `${number(-spare)} too few` : `${spare === 0 ? 'none' : number(spare)} to spare`}.`,
  };
}

function bears(members: number, bearable: number): string {
  return `${capital(members)} replicas bear ${number(bearable)} liar${bearable === 1 ? '' : 's'}, ${number(members + 3)} bear ${number(bearable + 1)}.`;
}

/** As a sentence begins. */
function sentence(words: string): string {
  return words.charAt(0).toUpperCase() + words.slice(1);
}

/** What stands on a card that asks for another leader. */
export function wishFor(leader: number, { silent }: Story): string {
  return `Replica ${leader} ${silent.includes(leader) ? 'is silent' : 'passes nothing on'}. Next one, please`;
}

/** What the other shape stands for. */
export function otherClaim(story: Story): string {
  return story.scene === 'leader' || story.scene === 'trust'
    ? 'another version of it'
    : story.isOtherKnown
      ? 'another line in its place'
      : 'a line that nobody wrote';
}

/** One sentence for the history. */
export function summary(story: Story): string {
  const [took, liar] = [duration(story.steps[story.telling]?.ms ?? 0), story.liars[0] ?? 0];
  const next = story.steps.at(-1)?.leader ?? 0;
  switch (story.scene) {
    case 'agree':
      return `A line stood after ${took}.`;
    case 'dies':
      return `Replica ${story.firstLeader} ${story.silent.includes(story.firstLeader) ? 'fell silent' : 'passed nothing on'}. Replica ${next} led after ${took}. Nothing was lost.`;
    case 'lies':
      return `Replica ${liar} told two stories. It votes no more.`;
    case 'leader':
      return `Replica ${liar} gave out two versions of a line. Replica ${next} led after ${took}.`;
    case 'two':
      return `Replicas ${list(story.liars)} lied. ${story.steps.at(-1)?.moment === 'split' ? 'The chat split.' : 'New lines wait.'}`;
    case 'trust':
      return `Replica ${liar} lied to machines that trust each other. The chat split.`;
  }
}

/**
 * What stands in a replica's box under its seats: the whole theorem is that enough equal ones
 * decide.
 */
export function verdict(seats: readonly Seat[], story: Story, step: Step): { words: string; kind: 'ok' | 'bad' | 'ink' | '' } {
  const has = (...kinds: Seat[]) => seats.filter((seat, by) => kinds.includes(seat) && !isOutvoted(story, step, by)).length;
  const { quorum } = story;
  if (step.moment === 'leads' && story.scene === 'leader') {
    return { words: `${story.firstLeader} signed ■ and ▲`, kind: '' };
  }
  if (has('k') > 0) {
    return has('k') >= quorum
      ? { words: `${has('k')} equal: ${step.leader} leads`, kind: 'ink' }
      : { words: `${has('k')} of ${quorum} miss it`, kind: '' };
  }
  if (has('s') >= quorum || has('x') >= quorum) {
    return has('s') >= quorum
      ? { words: `${has('s')} equal: it stands`, kind: 'ok' }
      : { words: `${has('x')} equal: it stands`, kind: 'bad' };
  }
  if (step.moment === 'waits') {
    return { words: `${Math.max(has('s'), has('h'))} equal: not enough`, kind: 'ink' };
  }
  // Only equal ones count together.
  const sealed = Math.max(has('s', 'd'), has('x', 'd'));
  if (sealed > 0) {
    return { words: `${sealed} of ${quorum} sealed`, kind: '' };
  }
  return has('h', 'y') > 0 ? { words: `heard ${has('h', 'y')} of ${story.members}`, kind: '' } : { words: 'listens', kind: '' };
}

const SEATS: Readonly<Record<Seat, string>> = {
  '.': 'nothing yet',
  '-': 'nothing',
  h: 'heard the line',
  s: 'the line',
  y: 'heard something else',
  x: 'something else',
  d: 'the line and something else',
  k: 'asks for a new leader',
};

/** The same for who does not see it. */
export function spokenSeat(seat: Seat): string {
  return SEATS[seat];
}

/** Whether the others do without this one's votes: it told two stories, and they have seen that. */
export function isOutvoted(story: Story, step: Step, by: number): boolean {
  const isSeen = step.seats.some((seats) => seats?.some((seat) => ['x', 'y', 'd'].includes(seat)) === true);
  return story.scene === 'lies' && ['stands', 'caught'].includes(step.moment) && story.liars.includes(by) && isSeen;
}
