/**
 * The guided tour. In its examples two people answer Jonas at the same time, so both answers are
 * genuine. The captions are fixed. In scenes marked "recorded", the pictures and times come from a
 * recording.
 */

import { findStories } from './chronicle.ts';
import { type Answers, type Card, DINNER, LINE, proven, type Step, twoStories, type Vote } from './film.ts';
import type { Scene } from './player.ts';
import { readTrace } from './record.ts';
import type { Story } from './story.ts';

/** Simulator traces, each trimmed to a single story. */
export type Recordings = Record<'agree' | 'lies' | 'leader' | 'dies', string>;

const RECORDED = 'recorded, slowed down';
const EXAMPLE = 'an example';

function recorded<Kind extends keyof Recordings>(recordings: Recordings, kind: Kind): Required<Story & { kind: Kind }> {
  return findStories(readTrace(recordings[kind]), 4).find((story) => story.kind === kind) as Required<Story & { kind: Kind }>;
}

/** Parses a list of votes, in which "0>1a" means that replica 0 sends card `a` to replica 1. */
const votes = (text: string): Vote[] =>
  text.split(' ').map(([from, , to, card]) => ({ from: Number(from), to: Number(to), card: card as Card }));

function theyAgree(recordings: Recordings): Step[] {
  const { proposed, heard, counting, kept } = recorded(recordings, 'agree');
  const isNew = ({ from, to }: Vote) => counting.seats[to]?.[from] !== 'A';
  return [
    {
      ...proposed,
      what: 'Jonas asks: dinner at 7 or at 9? The first answer counts.',
      why: 'Two answers arrive at once. Machine 0 leads, so it says which was first: “at 7”.',
    },
    {
      ...heard,
      what: 'Round one: what did you hear?',
      why: 'Each tells all: “2\u00a0at\u00a07” is machine 2’s vote. Three equal ones mean: under this leader, no other answer can get three.',
    },
    {
      ...counting,
      what: 'Round two: “I have counted three.”',
      why: 'Each writes that to its disk before it says so. A power cut cannot undo it.',
    },
    {
      ...kept,
      fly: kept.fly?.filter(isNew) ?? [],
      what: 'Three have said so: now each keeps “at 7”.',
      why: 'From here on, no later leader can change it either. Scene 5 shows why.',
    },
  ];
}

function oneLies(recordings: Recordings): Step[] {
  const { told, kept, shown } = recorded(recordings, 'lies');
  return [
    {
      ...told,
      notes: twoStories(told, DINNER.a, DINNER.b),
      what: 'In round two, machine 2 tells two stories.',
      why: 'To machine 1 it says “at 7”, and to machine 0 “at 9”.',
    },
    {
      ...kept,
      notes: twoStories(kept, DINNER.a, DINNER.b),
      what: 'The lie is its own proof.',
      why: 'Machine 0 now has both answers, signed by machine 2. It shows them to the others.',
      more: 'signatures',
    },
    {
      ...shown,
      notes: proven(shown),
      isStruck: true,
      what: 'Even without its votes, the others count three.',
      why: 'So each keeps “at 7”. “At 9” has one vote, and it takes three.',
    },
  ];
}

function leaderLies(recordings: Recordings): Step[] {
  const { proposed, heard, replaced, kept } = recorded(recordings, 'leader');
  const notes = twoStories(proposed, DINNER.a, DINNER.b);
  return [
    {
      ...proposed,
      notes,
      what: 'Machine 0 leads, and lies.',
      why: 'Machines 1 and 3 hear that “at 7” was first. Machine 2 hears “at 9”.',
    },
    {
      ...heard,
      notes,
      what: 'Round one gives it away.',
      why: 'They tell each other what they heard. Two answers, and machine 0 signed both.',
      more: 'signatures',
    },
    {
      ...replaced,
      notes: proven(replaced),
      what: 'So machine 1 leads now.',
      why: 'Three asked for it. One voice would not be enough: it could be a liar’s.',
      more: 'order',
    },
    {
      ...kept,
      notes: proven(kept),
      what: 'A new leader means a new vote. Each keeps “at 7”.',
      why: 'Machine 1 had counted three for it, and has the proof. So it had to propose the same.',
    },
  ];
}

/**
 * Explains why two rounds are needed. Steps 1 to 3 show the model's injected bug
 * `CommitAfterPrepare`, with which one liar can fork the log.
 */
function twoRounds(): Step[] {
  const lying = { leader: 0, liars: [0], silent: [], notes: { 0: 'To 1: at 9\nTo 2 and 3: at 7' } };
  const broken = { ...lying, cut: 3, verdicts: { 3: '3 equal: keeps at 7' } };
  return [
    {
      ...lying,
      seats: ['', 'bb..', 'a.a.', 'a..a'],
      rest: votes('0>1b 0>2a 0>3a'),
      what: 'Suppose there were only round one.',
      why: 'Machine 0 leads, and lies. Machine 1 hears “at 9”, the others “at 7”.',
    },
    {
      ...broken,
      seats: ['', 'bba.', 'aba.', 'abaa'],
      fly: votes('2>3a 1>3b 2>1a 1>2b'),
      what: 'Machine 3 counts three, and keeps “at 7”.',
      why: 'Then its cable breaks. Nobody else has counted three.',
    },
    {
      ...broken,
      leader: 1,
      seats: ['', 'bbb-', 'bbb-', 'abaa'],
      fly: votes('1>2b 2>1b'),
      notes: { 0: 'Now to all: at 9\nIts vote counts.' },
      verdicts: { 1: '3 equal: keeps at 9', 2: '3 equal: keeps at 9', 3: 'keeps at 7' },
      what: 'A new leader means a new vote.',
      why: 'Machine 1 asks who has counted three, and hears only “no”. They vote “at 9”: the chat is split.',
      more: 'order',
    },
    {
      ...broken,
      seats: ['', 'bbaa', 'abAa', 'AbAA'],
      fly: votes('2>3A'),
      notes: { 0: 'To 3: at 7,\n“I counted three.”' },
      what: 'Now with round two: three must know first.',
      why: 'Machines 0, 2 and 3 have counted three. So machine 3 keeps “at 7”, and its cable breaks.',
    },
    {
      ...broken,
      leader: 1,
      seats: ['', 'nnA-', 'nnA-', 'AbAA'],
      rest: votes('0>1n 2>1A'),
      notes: { 0: 'It had counted three.\nNow it says: “no”.' },
      verdicts: { 1: 'proposes at 7', 2: 'tells, with proof', 3: 'missed' },
      what: 'The next leader cannot miss it.',
      why: 'It asks three of the four. Of three that know, one may lie, and one be missed. One still tells.',
    },
  ];
}

function leaderDies(recordings: Recordings): Step[] {
  const { missed, replaced, kept } = recorded(recordings, 'dies');
  return [
    { ...missed, what: 'Machine 0 leads, and falls silent.', why: 'You write. But nobody gives your line its place.' },
    {
      ...replaced,
      what: 'After half a second three say “next”: machine 1 leads.',
      why: 'They take turns in a fixed order. After machine 3 comes machine 0 again.',
      more: 'order',
    },
    {
      ...kept,
      what: 'Your line is late, not lost.',
      why: 'Three are enough. When machine 0 comes back, it learns what it missed.',
    },
  ];
}

function twoAreSilent(): Step[] {
  return [
    {
      ...{ leader: 1, liars: [], silent: [0, 3], seats: ['', '-aa-', '-aa-', ''], fly: votes('2>1a 1>2a') },
      what: 'Now two are silent, and new lines wait.',
      why: 'Two are left, and it takes three equal votes.',
    },
    {
      ...{ leader: 1, liars: [], silent: [0], seats: ['', '-AAA', '-AAA', '-AAA'], fly: votes('3>1A 3>2A 1>3A 2>3A') },
      what: 'One comes back, and all three keep your line.',
      why: 'Nothing was lost, and nobody was misled. Silence costs time, and nothing else.',
    },
  ];
}

/** Returns the title in the header of a scene's frame. */
export const titleOf = (scenes: readonly { name: string }[], at: number) => `${at + 1} of ${scenes.length}: ${scenes[at]?.name}`;

export function scenesOf(recordings: Recordings): Scene[] {
  const tour: { name: string; film?: [how: string, Answers, Step[]] }[] = [
    { name: 'They agree', film: [RECORDED, DINNER, theyAgree(recordings)] },
    { name: 'One lies', film: [RECORDED, DINNER, oneLies(recordings)] },
    { name: 'Now you lie' },
    { name: 'The leader lies', film: [RECORDED, DINNER, leaderLies(recordings)] },
    { name: 'Why two rounds?', film: [EXAMPLE, DINNER, twoRounds()] },
    { name: 'The leader dies', film: [RECORDED, LINE, leaderDies(recordings)] },
    { name: 'Two are silent', film: [EXAMPLE, LINE, twoAreSilent()] },
  ];
  return tour.map(({ name, film }, at) => ({
    name,
    film: film ? { title: titleOf(tour, at), how: film[0], answers: film[1], steps: film[2], subject: 'what you wrote' } : null,
  }));
}
