/**
 * Extracts the replayable events ("stories") of one block from the recorded votes and client
 * responses.
 */

import { replacement } from './change-story.ts';
import { quorumOf } from './film.ts';
import { type TraceEvent, inOrder } from './record.ts';
import { type Participants, isCommit, isVote, machines, momentAt, quorumTimes } from './ballots.ts';
import type { Plot, Story } from './story.ts';

/** The time within which evidence of a lie reaches all replicas. */
const EVIDENCE_US = 500_000;

const isProposal = ({ word }: TraceEvent) => word === 'PROPOSE';
const lastUs = (received: readonly TraceEvent[]) => received.at(-1)?.atUs ?? 0;

function mostCommon(received: readonly TraceEvent[]): string | undefined {
  const backers = (id: string) => new Set(received.filter((one) => one.id === id).map(({ from }) => from)).size;
  return [...new Set(received.map(({ id }) => id))].sort((a, b) => backers(b) - backers(a))[0];
}

/**
 * Returns the votes that contradict an earlier vote of the same signer. A proposal counts as a
 * first-round vote.
 */
export function contradictions(votes: readonly TraceEvent[]): TraceEvent[] {
  const votesById = new Map<string, string>();
  return votes.filter((one) => {
    const subject = [one.from, one.view, one.place, isCommit(one)].join();
    votesById.set(subject, votesById.get(subject) ?? one.id);
    return votesById.get(subject) !== one.id;
  });
}

function agreed(votes: readonly TraceEvent[], cast: Participants): Plot | null {
  const commits = votes.filter(isCommit);
  const times = quorumTimes(commits, cast);
  const firstUs = times[0];
  const keptUs = times.at(-1);
  if (firstUs === undefined || keptUs === undefined) {
    return null;
  }
  // The rounds overlap in time, so each moment shows only its own round and is capped at the time
  // of the next moment.
  const proposals = votes.filter(isProposal);
  const roundOne = votes.filter((one) => !isCommit(one));
  const receivedUs = Math.min(lastUs(roundOne), keptUs);
  const proposed = momentAt(Math.min(lastUs(proposals), receivedUs), proposals, cast, isProposal);
  const received = momentAt(receivedUs, roundOne, cast, proposed);
  const counting = momentAt(lastUs(commits.filter(({ atUs }) => atUs < firstUs)), votes, cast, received);
  return { kind: 'agree', proposed, received, counting, kept: momentAt(keptUs, votes, cast, received) };
}

function lied(votes: readonly TraceEvent[], evidence: readonly TraceEvent[], cast: Participants): Plot | null {
  const isLiars = ({ from }: TraceEvent) => cast.liars.includes(from);
  const lies = votes.filter((one) => isCommit(one) && isLiars(one));
  // The first picture shows one of the liar's votes per recipient, preferring the false vote.
  const storyFor = (id: number) => lies.find((one) => one.to === id && one.id !== cast.id) ?? lies.find(({ to }) => to === id);
  const firsts = lies.filter((one) => storyFor(one.to) === one);
  const enough = quorumTimes(
    votes.filter((one) => isCommit(one) && !isLiars(one)),
    cast,
  );
  if (enough.length === 0) {
    return null;
  }
  const sentUs = contradictions(firsts)[0]?.atUs ?? lastUs(firsts);
  const sent = momentAt(sentUs, [...votes.filter((one) => !isCommit(one)), ...firsts], cast, isCommit);
  const kept = momentAt(Math.max(...enough, lastUs(lies)), votes, cast, sent);
  const shown = momentAt(Math.max(...enough, lastUs(lies), lastUs(evidence)), votes, cast, kept);
  return { kind: 'lies', sent, kept, shown };
}

function split(votes: readonly TraceEvent[], cast: Participants): Plot | null {
  const [oneUs, otherUs] = [true, false].map(
    (isKept) =>
      quorumTimes(
        votes.filter((one) => isCommit(one) && (one.id === cast.id) === isKept),
        cast,
      )[0],
  );
  if (oneUs === undefined || otherUs === undefined) {
    return null;
  }
  const proposals = votes.filter(isProposal);
  const proposed = momentAt(lastUs(proposals), proposals, cast, isProposal);
  return { kind: 'split', proposed, kept: momentAt(Math.max(oneUs, otherUs), votes, cast, proposed) };
}

/**
 * Returns the story of the block at `place`, or `null` if the record is incomplete or the block is
 * empty and had no lie.
 */
export function blockStory(received: readonly TraceEvent[], place: number, members: number): Story | null {
  const all = received.filter((one) => isVote(one) && one.place === place);
  const view = contradictions(all)[0]?.view ?? Math.max(...all.map((one) => one.view));
  const votes = all.filter((one) => one.view === view);
  const lies = contradictions(votes);
  const liars = machines(members).filter((id) => lies.some(({ from }) => from === id));
  const leader = view % members;
  // A replica that detects the leader's equivocation before voting never votes, so count recipients
  // as present too.
  const isTwice = lies.some(isProposal);
  const takesPart = (id: number) => votes.some(({ from, to }) => from === id || (isTwice && to === id));
  const honest = machines(members).filter((id) => takesPart(id) && !liars.includes(id));
  const backed = votes.filter(({ from }) => honest.includes(from));
  const [first] = votes;
  if (first === undefined || (liars.length === 0 && !votes.some(({ hasRequests }) => hasRequests))) {
    return null;
  }
  const id = mostCommon(backed.filter(isCommit)) ?? mostCommon(backed) ?? first.id;
  const silent = machines(members).filter((id) => !takesPart(id));
  const cast = { members, leader, liars, silent, honest, id, startUs: first.atUs };
  const story = (plot: Plot | null, more: readonly TraceEvent[] = []) =>
    plot && { ...plot, machine: liars[0] ?? leader, place, id, atUs: first.atUs, record: inOrder([...votes, ...more]) };
  const apart = split(votes, cast);
  if (apart !== null || liars.length === 0) {
    return story(apart ?? agreed(votes, cast));
  }
  if (!isTwice) {
    const evidence = received.filter(
      ({ word, atUs }) => word === 'EVIDENCE' && atUs > first.atUs && atUs < first.atUs + EVIDENCE_US,
    );
    return story(lied(votes, evidence, cast), evidence);
  }
  const proposals = votes.filter(isProposal);
  const roundOne = votes.filter((one) => !isCommit(one));
  const proposed = momentAt(lastUs(proposals), proposals, cast, isProposal);
  const change = replacement(received, view, cast, proposed, () => true);
  if (change === null) {
    return null;
  }
  const { replaced, kept, record } = change;
  const receivedUs = Math.max(lastUs(proposals), Math.min(lastUs(roundOne), first.atUs + replaced.ms * 1_000));
  return story({ kind: 'leader', proposed, received: momentAt(receivedUs, roundOne, cast, proposed), replaced, kept }, record);
}

/**
 * Returns the story of a replica whose response was contradicted by enough others, or `null` if
 * there is none.
 */
export function answerStory(received: readonly TraceEvent[], place: number, members: number): Story | null {
  const record = received.filter((one) => one.word === 'ANSWER' && one.place === place);
  const id = mostCommon(record);
  const liar = record.find((one) => one.id !== id);
  const matches = (from: number) => from !== liar?.from && record.some((one) => one.from === from && one.id === id);
  if (liar === undefined || machines(members).filter(matches).length <= members - quorumOf(members)) {
    return null;
  }
  const ballots = machines(members).map((from) => (matches(from) ? 'a' : ''));
  const answered = { ms: 0, leader: -1, liars: [liar.from], silent: [], ballots };
  return { kind: 'made', answered, machine: liar.from, place, atUs: liar.atUs, record };
}
