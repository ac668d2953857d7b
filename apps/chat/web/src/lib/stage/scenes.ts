/**
 * The guided tour. In its examples two people suggest a dinner at the same time, so both values are
 * genuine. The captions are fixed. In scenes marked "recorded", the pictures and times come from a
 * recording.
 */

import { findStories } from './story-log.ts';
import { type Labels, type Card, DINNER, LINE, proven, type Step, conflictNotes, type Vote } from './film.ts';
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
  const { proposed, received, counting, kept } = recorded(recordings, 'agree');
  const isNew = ({ from, to }: Vote) => counting.ballots[to]?.[from] !== 'A';
  return [
    {
      ...proposed,
      what: 'The leader, machine 0, proposes “pizza”.',
      reason:
        'Four friends each run a machine. Two dinner suggestions arrive together, and the machines must agree which came first.',
    },
    {
      ...received,
      what: 'Round one: each machine votes for the proposal that it received.',
      reason: 'Each box shows the votes that reached that machine. Three matching votes out of four are called a quorum.',
    },
    {
      ...counting,
      what: 'Round two: each machine announces “I saw a quorum.”',
      reason: 'It saves that quorum to its disk first, so that a power cut cannot erase it.',
    },
    {
      ...kept,
      fly: kept.fly?.filter(isNew) ?? [],
      what: 'A quorum in round two decides: pizza.',
      reason: 'The decision is now final, or committed. Scenes 5 and 6 show why this takes two rounds.',
    },
  ];
}

function oneLies(recordings: Recordings): Step[] {
  const { sent, kept, shown } = recorded(recordings, 'lies');
  return [
    {
      ...sent,
      notes: conflictNotes(sent, DINNER),
      what: 'Machine 2 lies: it casts two different votes in round two.',
      reason: 'It sends “pizza” to machine 1 and “sushi” to machine 0. A machine that can lie is called Byzantine.',
    },
    {
      ...kept,
      notes: conflictNotes(kept, DINNER),
      what: 'Its signatures prove the lie.',
      reason: 'Machine 0 now has both signed votes, and forwards this evidence to the others.',
      more: 'signatures',
    },
    {
      ...shown,
      notes: proven(shown),
      isCrossedOut: true,
      what: 'The other three are a quorum without the liar.',
      reason: 'They all decide on pizza. Sushi has one vote and would need three, so the liar is outvoted.',
    },
  ];
}

function leaderLies(recordings: Recordings): Step[] {
  const { proposed, received, replaced, kept } = recorded(recordings, 'leader');
  const notes = conflictNotes(proposed, DINNER);
  return [
    {
      ...proposed,
      notes,
      what: 'Machine 0 is the leader, and it lies.',
      reason: 'It proposes “pizza” to machines 1 and 3, but “sushi” to machine 2.',
    },
    {
      ...received,
      notes,
      what: 'Round one exposes it.',
      reason: 'Each vote includes the leader’s signed proposal, so the others see that it signed both.',
      more: 'signatures',
    },
    {
      ...replaced,
      notes: proven(replaced),
      what: 'Machine 1 becomes the leader.',
      reason: 'This is called a view change. It needs three requests, so a liar cannot force one alone.',
      more: 'order',
    },
    {
      ...kept,
      notes: proven(kept),
      what: 'The machines vote again, and decide on pizza.',
      reason: 'Machine 1 saw a quorum for pizza before the view change, so it must propose pizza again.',
    },
  ];
}

const LYING_LEADER = { leader: 0, liars: [0], silent: [], notes: { 0: 'To 1: sushi\nTo 2 and 3: pizza' } };
const DECIDER_OFFLINE = { ...LYING_LEADER, cut: 3, verdicts: { 3: 'Decides pizza' } };

/** Shows the model's injected bug `CommitAfterPrepare`, with which one liar can fork the log. */
function oneRound(): Step[] {
  return [
    {
      ...LYING_LEADER,
      ballots: ['', 'bb..', 'a.a.', 'a..a'],
      rest: votes('0>1b 0>2a 0>3a'),
      what: 'Suppose that machines decided after round one.',
      reason:
        'That worked in the game, where the leader never changed. Here it proposes “sushi” to machine 1 and “pizza” to the others.',
    },
    {
      ...DECIDER_OFFLINE,
      ballots: ['', 'bba.', 'aba.', 'abaa'],
      fly: votes('2>3a 1>3b 2>1a 1>2b'),
      what: 'Machine 3 sees a quorum, decides on pizza, and goes offline.',
      reason: 'Its vote reaches nobody. The others see no quorum, so they cannot know about its decision.',
    },
    {
      ...DECIDER_OFFLINE,
      leader: 1,
      ballots: ['', 'bbb-', 'bbb-', 'abaa'],
      fly: votes('1>2b 2>1b'),
      notes: { 0: 'Now votes for sushi.' },
      verdicts: { 1: 'Decides sushi', 2: 'Decides sushi', 3: 'Decided pizza' },
      isSplit: true,
      what: 'Machine 1 takes over, and sushi wins.',
      reason: 'Machine 3 has decided on pizza, but machines 1 and 2 on sushi. One liar has split the chat.',
    },
  ];
}

/** Replays the attack of `oneRound` against the real protocol. */
function twoRounds(): Step[] {
  const machines = { liars: [0], silent: [], ballots: ['', '', '', ''] };
  const announced = { row: [3, 0, 2, 1], first: 'Announced a quorum for pizza' };
  const reported = { ...announced, second: 'Report to the new leader' };
  const changed = { ...machines, leader: 1, cut: 3 };
  return [
    {
      ...machines,
      leader: 0,
      overlap: announced,
      notes: { 3: 'Decides pizza', 0: 'Saw the quorum', 2: 'Saw the quorum', 1: 'Missed it' },
      what: 'With round two, a decision has three witnesses.',
      reason: 'Machine 3 decides only after three machines have announced that they saw a quorum for pizza.',
    },
    {
      ...changed,
      overlap: reported,
      notes: { 3: 'Decided pizza', 0: 'Saw the quorum', 2: 'Saw the quorum', 1: 'Collects reports' },
      what: 'Machine 3 goes offline, and machine 1 takes over.',
      reason: 'Before it proposes anything, a new leader must ask three machines which quorums they saw.',
    },
    {
      ...changed,
      overlap: { ...reported, isMarked: true },
      notes: { 3: 'Decided pizza', 0: 'Denies it', 2: 'Reports pizza', 1: 'Proposes pizza' },
      what: 'Any two groups of three share two machines.',
      reason: 'Each group leaves out only one. At most one shared machine lies, so the other tells the new leader about pizza.',
    },
  ];
}

function leaderDies(recordings: Recordings): Step[] {
  const { missed, replaced, kept } = recorded(recordings, 'dies');
  return [
    {
      ...missed,
      what: 'The leader, machine 0, crashes.',
      reason: 'You send a message, but no leader proposes it, so it has to wait.',
    },
    {
      ...replaced,
      what: 'Machine 1 takes over.',
      reason: 'After half a second, the others request a view change. Leaders take turns.',
      more: 'order',
    },
    {
      ...kept,
      what: 'Your message is delayed, but not lost.',
      reason: 'Three machines are a quorum. When machine 0 returns, it downloads the messages that it missed.',
    },
  ];
}

function twoAreSilent(): Step[] {
  return [
    {
      ...{ leader: 1, liars: [], silent: [0, 3], ballots: ['', '-aa-', '-aa-', ''], fly: votes('2>1a 1>2a') },
      what: 'Two machines are offline, so your message cannot be committed.',
      reason: 'Only two votes are left, and a quorum needs three.',
    },
    {
      ...{ leader: 1, liars: [], silent: [0, 3], ballots: ['', '', '', ''] },
      notes: { 1: 'Keeps your message until a quorum is back.', 2: 'Shows your message to your friends:\n“Unconfirmed”' },
      what: 'Your friends still get it, marked “Unconfirmed”.',
      reason: 'Your signature proves that you wrote it. Its place in the history is not decided yet.',
    },
    {
      ...{ leader: 1, liars: [], silent: [0], ballots: ['', '-AAA', '-AAA', '-AAA'], fly: votes('3>1A 3>2A 1>3A 2>3A') },
      what: 'Machine 3 returns, and your message is committed.',
      reason: 'The mark disappears. Offline machines can delay a decision, but they cannot cause a wrong one.',
    },
  ];
}

/** Returns the title in the header of a scene's frame. */
export const titleOf = (scenes: readonly { name: string }[], at: number) => `${at + 1} of ${scenes.length}: ${scenes[at]?.name}`;

export function scenesOf(recordings: Recordings): Scene[] {
  const tour: { name: string; film?: [how: string, Labels, Step[]] }[] = [
    { name: 'Four machines agree', film: [RECORDED, DINNER, theyAgree(recordings)] },
    { name: 'A machine lies', film: [RECORDED, DINNER, oneLies(recordings)] },
    { name: 'Now you lie' },
    { name: 'The leader lies', film: [RECORDED, DINNER, leaderLies(recordings)] },
    { name: 'One round can fail', film: [EXAMPLE, DINNER, oneRound()] },
    { name: 'Why two rounds?', film: [EXAMPLE, DINNER, twoRounds()] },
    { name: 'The leader crashes', film: [RECORDED, LINE, leaderDies(recordings)] },
    { name: 'Two are offline', film: [EXAMPLE, LINE, twoAreSilent()] },
  ];
  return tour.map(({ name, film }, at) => ({
    name,
    film: film ? { title: titleOf(tour, at), how: film[0], answers: film[1], steps: film[2], subject: 'your message' } : null,
  }));
}
