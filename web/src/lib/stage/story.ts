/**
 * The story of one block, or of one change of leaders: a few moments, each with what every honest
 * replica had received by then.
 */

import { type Kept, keptBy } from './histories.ts';
import type { Heard } from './record.ts';

/**
 * What a replica has from another one: nothing yet `.`, nothing at all `-`, the line heard `h` or
 * sealed `s`, something else heard `y` or sealed `x`, both `d`, "a new leader, please" `k`.
 */
export type Seat = '.' | '-' | 'h' | 's' | 'y' | 'x' | 'd' | 'k';
export type Scene = 'agree' | 'dies' | 'lies' | 'leader' | 'two' | 'trust';
export type Moment =
  | 'passed'
  | 'heard'
  | 'sealing'
  | 'stands'
  | 'all'
  | 'silent'
  | 'missed'
  | 'leads'
  | 'told'
  | 'caught'
  | 'versions'
  | 'compared'
  | 'waits'
  | 'split'
  | 'believed'
  | 'apart'
  | 'late'
  | 'misled';

/** A message that arrives at this moment; `isLate` if it is still on its way. */
export type Flight = { from: number; to: number; kind: Seat; isLate: boolean; vote: Heard };

export type Step = {
  moment: Moment;
  /** Since the story began, in milliseconds. */
  ms: number;
  leader: number;
  /** For each replica what it has of the others; `null` for one that lies or is silent. */
  seats: (readonly Seat[] | null)[];
  /** For each replica the votes that its seats are made of. */
  votes: (readonly Heard[])[];
  flights: readonly Flight[];
};

export type Story = {
  scene: Scene;
  members: number;
  quorum: number;
  place: number;
  hasLines: boolean;
  /** Who signed two different things for one place. */
  liars: readonly number[];
  /** Who said nothing. */
  silent: readonly number[];
  firstLeader: number;
  /** Whether another block than the one that stands was ever proposed. */
  isOtherKnown: boolean;
  /** The votes in which liars told two stories: to whom, and whether for the line that stands. */
  lies: readonly { by: number; to: number; isLine: boolean; atUs: number }[];
  /** Whether a vote is for the line that stands. */
  isLine: (vote: Heard) => boolean;
  /** What each honest replica kept, if they keep different things. */
  kept: readonly (Kept & { isLine: boolean })[];
  steps: readonly Step[];
  /** The step that tells the most. */
  telling: number;
  /** When it began, microseconds since 1970. */
  atUs: number;
  /** The lines that it is made of. */
  record: readonly Heard[];
};

/** A change of leaders belongs to the blocks that follow so soon. */
const BEFORE_US = 3_000_000;
const AFTER_US = 1_000_000;
/** The leader counts as silent after so long. */
const SILENCE_US = 500_000;
const MOST_FLIGHTS = 3;
/** Fewer than these can only be machines that trust each other. */
const LEAST_WITH_LIARS = 4;

const isVote = ({ word }: Heard) => word === 'PROPOSE' || word === 'PREPARE' || word === 'COMMIT';

const saidAs = ({ by, word, view }: Heard) => `${by} ${word === 'COMMIT'} ${view}`;

function most<T>(values: readonly T[]): T | undefined {
  const counts = new Map<T, number>();
  values.forEach((value) => counts.set(value, (counts.get(value) ?? 0) + 1));
  return [...counts].sort((a, b) => b[1] - a[1])[0]?.[0];
}

class Telling {
  readonly votes: Heard[];
  readonly record: Heard[];
  readonly liars: number[];
  readonly silent: number[];
  readonly honest: number[];
  readonly quorum: number;
  /** For each signer, kind of vote and view all that was said. */
  readonly #said = new Map<string, Set<string>>();
  readonly #mains = new Map<number, string>();

  constructor(
    heard: readonly Heard[],
    readonly place: number,
    readonly members: number,
  ) {
    this.quorum = Math.ceil((2 * members) / 3);
    const all = Array.from({ length: members }, (_, id) => id);
    this.votes = heard.filter((one) => isVote(one) && one.place === place);
    const [first, last] = [this.votes[0]?.atUs ?? heard.at(-1)?.atUs ?? 0, this.votes.at(-1)?.atUs ?? heard.at(-1)?.atUs ?? 0];
    const isNear = ({ atUs }: Heard) => atUs > first - BEFORE_US && atUs < last + AFTER_US;
    const isAbout = (one: Heard) =>
      one.place === place ? isVote(one) : ['SUSPECT', 'ENTERED', 'EVIDENCE'].includes(one.word) && isNear(one);
    const firstView = Math.min(...this.votes.map(({ view }) => view));
    // A block that is sealed under a later leader seals those before it.
    const above = heard.find((one) => one.word === 'COMMIT' && one.place > place && one.view > firstView && isNear(one));
    const covering = heard.filter((one) => one.word === 'COMMIT' && one.place === above?.place && one.view === above.view);
    if (this.votes.every(({ view }) => view === firstView)) {
      this.votes = [...this.votes, ...covering];
    }
    this.record = heard.filter((one) => isAbout(one) || covering.includes(one));
    // A proposal is its leader's first vote.
    this.votes.forEach((vote) => this.#said.set(saidAs(vote), (this.#said.get(saidAs(vote)) ?? new Set()).add(vote.id)));
    this.liars = all.filter((by) => this.votes.some((vote) => vote.by === by && this.isLie(vote)));
    // Who was suspected may have spoken until shortly before.
    const suspicion = this.record.find(({ word }) => word === 'SUSPECT');
    const since = suspicion?.atUs ?? Math.max(first - SILENCE_US, heard[0]?.atUs ?? 0);
    const speaking = new Set(
      heard.filter(({ from, to, atUs }) => from !== to && atUs >= since && atUs <= last).map(({ from }) => from),
    );
    this.silent = all.filter((id) => !speaking.has(id) && !this.liars.includes(id));
    this.honest = all.filter((id) => speaking.has(id) && !this.liars.includes(id));
  }

  /** Whether its signer said something else in another vote of the kind. */
  isLie(vote: Heard): boolean {
    return (this.#said.get(saidAs(vote))?.size ?? 0) > 1;
  }

  /** The block that most honest replicas backed in this view: the square. */
  main(view: number): string {
    const known = this.#mains.get(view);
    const backed = this.votes.filter((vote) => vote.view === view && this.honest.includes(vote.by));
    const sealed = backed.filter(({ word }) => word === 'COMMIT');
    const main =
      known ??
      most((sealed.length > 0 ? sealed : backed).map(({ id }) => id)) ??
      this.votes.find((vote) => vote.view === view)?.id ??
      '';
    this.#mains.set(view, main);
    return main;
  }

  kind(one: Heard): Seat {
    if (one.word === 'SUSPECT') {
      return 'k';
    }
    const isMain = one.id === this.main(one.view);
    return one.word === 'COMMIT' ? (isMain ? 's' : 'x') : isMain ? 'h' : 'y';
  }

  /**
   * The votes that this replica counts by then. Its own count from when the first of the others has
   * them.
   */
  counted(to: number, atUs: number): Heard[] {
    const had = this.record.filter(
      (one) => one.atUs <= atUs && (one.to === to || one.by === to) && one.word !== 'EVIDENCE' && one.word !== 'ENTERED',
    );
    const votes = had.filter(isVote);
    const view = Math.max(-1, ...votes.map((vote) => vote.view));
    const missing = had.filter(({ word, view: missed }) => word === 'SUSPECT' && missed >= view);
    return missing.length > 0 && this.liars.length === 0 ? missing : votes.filter((vote) => vote.view === view);
  }

  /** What this replica has of each of the others by then. */
  seats(to: number, atUs: number): Seat[] {
    const counted = this.counted(to, atUs);
    const view = counted[0]?.view ?? -1;
    return Array.from({ length: this.members }, (_, by) => {
      const kinds = new Set(counted.filter((one) => one.by === by).map((one) => this.kind(one)));
      const has = (...wanted: Seat[]) => wanted.every((kind) => kinds.has(kind));
      const seat =
        has('s', 'x') || (has('h', 'y') && !has('s') && !has('x'))
          ? 'd'
          : (['k', 's', 'x', 'h', 'y'] as const).find((kind) => kinds.has(kind));
      const isOut = this.silent.includes(by) || (this.liars.includes(by) && view > (this.votes[0]?.view ?? 0));
      return seat ?? (isOut ? '-' : '.');
    });
  }

  /** The first moment at which that holds for so many honest replicas. */
  when(count: number, holds: (seats: readonly Seat[]) => boolean, fromUs = 0): number | null {
    const moments = this.record.filter(({ atUs }) => atUs >= fromUs).map(({ atUs }) => atUs);
    return moments.find((atUs) => this.honest.filter((id) => holds(this.seats(id, atUs))).length >= count) ?? null;
  }

  /** When the first replica had enough votes for the line, and when for something else. */
  sides(): number[] {
    const decided = (['s', 'x'] as const).map((kind) => this.when(1, (seats) => count(seats, kind) >= this.quorum));
    return decided.filter((atUs) => atUs !== null);
  }

  flights(moment: Moment, fromUs: number, atUs: number): Flight[] {
    const isSeen = (one: Heard) =>
      one.from !== one.to && this.honest.includes(one.to) && one.by === one.from && (isVote(one) || one.word === 'SUSPECT');
    const flight = (isLate: boolean) => (one: Heard) => ({ from: one.from, to: one.to, kind: this.kind(one), isLate, vote: one });
    const come = this.record.filter((one) => isSeen(one) && one.atUs > fromUs && one.atUs <= atUs).reverse();
    // What a liar says is worth seeing before all else.
    const sorted = [
      ...come.filter(({ from }) => this.liars.includes(from)),
      ...come.filter(({ from }) => !this.liars.includes(from)),
    ];
    const late = moment === 'stands' ? this.record.filter((one) => isSeen(one) && one.word === 'COMMIT' && one.atUs > atUs) : [];
    const all = [...late.slice(0, 2).map(flight(true)), ...sorted.map(flight(false))];
    const isFirst = (one: Flight, at: number) => all.findIndex(({ from, to }) => from === one.from && to === one.to) === at;
    return all.filter(isFirst).slice(0, MOST_FLIGHTS);
  }
}

const count = (seats: readonly Seat[], ...kinds: Seat[]) => seats.filter((seat) => kinds.includes(seat)).length;

/** The moments of a scene in the order in which they are told, and when they were. */
function moments(telling: Telling, scene: Scene, startUs: number): [Moment, number | null][] {
  const { honest, quorum, votes, liars, record } = telling;
  const all = honest.length;
  const stands = telling.when(1, (seats) => count(seats, 's') >= quorum);
  const everywhere = telling.when(all, (seats) => count(seats, 's') >= quorum);
  // Whoever is late is not waited for.
  const enough = Math.min(quorum, all);
  const heard = telling.when(enough, (seats) => count(seats, 'h', 'y', 'd', 's', 'x') >= enough);
  const passed = telling.when(enough, (seats) => count(seats, 'h', 'y', 'd', 's', 'x') > 0);
  const end = record.at(-1)?.atUs ?? startUs;
  const entered = honest.map((id) => record.find(({ word, to }) => word === 'ENTERED' && to === id)?.atUs ?? null);
  const leads = entered.includes(null) ? null : Math.max(...entered.map(Number));
  // Those who are late count as well.
  const last = everywhere === null ? null : Math.max(everywhere, votes.findLast(({ to }) => honest.includes(to))?.atUs ?? 0);
  switch (scene) {
    case 'agree': {
      const sealing = votes.findLast(({ word, atUs }) => word === 'COMMIT' && atUs < (stands ?? 0))?.atUs ?? null;
      return [
        ['passed', passed],
        ['heard', heard],
        ['sealing', sealing],
        ['stands', stands],
        ['all', last],
      ];
    }
    case 'dies':
      return [
        ['silent', startUs],
        ['missed', record.find(({ word }) => word === 'SUSPECT')?.atUs ?? null],
        ['leads', leads],
        ['all', last],
      ];
    case 'lies': {
      const isOther = (one: Heard) => liars.includes(one.by) && honest.includes(one.to) && one.id !== telling.main(one.view);
      // Without the liar's votes: that is what the scene is about.
      const without = telling.when(
        all,
        (seats) =>
          count(
            seats.filter((_, by) => !liars.includes(by)),
            's',
          ) >= quorum,
      );
      const told = votes.find(isOther)?.atUs ?? null;
      const both: [Moment, number | null][] = [
        ['told', told],
        ['stands', without ?? stands],
      ];
      // A lie may come after the votes that decided.
      const isLate = told !== null && told > (without ?? stands ?? Infinity);
      return [
        ['heard', heard],
        ...(isLate ? both.reverse() : both),
        ['caught', record.find(({ word }) => word === 'EVIDENCE') === undefined ? null : end],
      ];
    }
    case 'leader':
      return [
        ['versions', passed],
        ['compared', telling.when(1, (seats) => count(seats, 'y') > 0 && count(seats, 'h') > 0)],
        ['leads', leads],
        ['all', last],
      ];
    case 'two': {
      const other = telling.when(1, (seats) => count(seats, 'x') >= quorum);
      return stands === null || other === null
        ? [
            ['passed', passed],
            ['waits', end],
          ]
        : [
            ['passed', passed],
            ['misled', Math.min(stands, other)],
            ['split', Math.max(stands, other)],
          ];
    }
    case 'trust': {
      const sides = telling.sides();
      const apart = Math.max(...sides);
      const late = record.find(({ word, atUs, to }) => word === 'EVIDENCE' && atUs > apart && honest.includes(to))?.atUs ?? null;
      return [
        ['versions', passed],
        ['believed', Math.min(...sides)],
        ['apart', apart],
        ['late', late],
      ];
    }
  }
}

const TELLING: Record<Scene, Moment> = {
  agree: 'stands',
  dies: 'leads',
  lies: 'stands',
  leader: 'leads',
  two: 'waits',
  trust: 'apart',
};

/**
 * The story of the block at this place, or with `-1` of a change of leaders alone; `null` if the
 * record does not hold enough of it.
 */
export function storyOf(heard: readonly Heard[], place: number, members = 4): Story | null {
  const telling = new Telling(heard, place, members);
  const { votes, record, liars, silent, honest, quorum } = telling;
  // A lie that was told under a later leader had nothing to do with the change before it.
  const suspicion = record.find(
    (one) => one.word === 'SUSPECT' && (liars.length === 0 || votes.some(({ view }) => view <= one.view)),
  );
  const isChanged = suspicion !== undefined && record.some(({ word }) => word === 'ENTERED');
  const firstView = Math.min(suspicion?.view ?? Infinity, ...votes.map(({ view }) => view));
  const firstLeader = firstView % members;
  if (honest.length < 2 || !Number.isFinite(firstView)) {
    return null;
  }
  // One that leaves out what somebody wrote is replaced, too, and another one passes it on.
  const entered = record.find(({ word }) => word === 'ENTERED')?.atUs ?? 0;
  const isIdle =
    votes.length > 0 &&
    votes.every(({ view, atUs }) => view > firstView && atUs > entered) &&
    (votes[0]?.atUs ?? 0) < entered + SILENCE_US;
  const isReplaced = isChanged && (isIdle || silent.includes(firstLeader));
  const isSplit = members < LEAST_WITH_LIARS && telling.sides().length > 1;
  const scene = isSplit
    ? 'trust'
    : liars.length + silent.length > members - quorum
      ? 'two'
      : liars.includes(firstLeader) && isChanged
        ? 'leader'
        : liars.length > 0
          ? 'lies'
          : isReplaced
            ? 'dies'
            : 'agree';
  const lastWord = silent.includes(firstLeader)
    ? (heard.findLast(({ from, to, atUs }) => from === firstLeader && to !== from && atUs < (suspicion?.atUs ?? 0))?.atUs ?? 0)
    : 0;
  const startUs =
    scene === 'dies' ? Math.max(lastWord, (suspicion?.atUs ?? 0) - SILENCE_US) : ((votes[0] ?? record[0])?.atUs ?? 0);
  const known = moments(telling, scene, startUs).filter((moment): moment is [Moment, number] => moment[1] !== null);
  // What had not happened before the next moment is left out.
  const ordered = known.filter(([, atUs], at) => known.slice(at + 1).every(([, later]) => atUs < later));
  const steps = ordered.map(([moment, atUs], at): Step => {
    const entered =
      moment === 'leads' || moment === 'all'
        ? record.findLast((one) => one.word === 'ENTERED' && one.atUs <= atUs && honest.includes(one.to))
        : undefined;
    return {
      moment,
      ms: (atUs - startUs) / 1_000,
      leader: entered?.by ?? firstLeader,
      seats: Array.from({ length: members }, (_, id) => (honest.includes(id) ? telling.seats(id, atUs) : null)),
      votes: Array.from({ length: members }, (_, id) => telling.counted(id, atUs)),
      flights: telling.flights(moment, ordered[at - 1]?.[1] ?? startUs - 1, atUs),
    };
  });
  if (steps.length < 2) {
    return null;
  }
  // A lie may come after the votes that decided.
  const told = steps.findLastIndex(({ moment }) => moment === TELLING[scene] || (scene === 'lies' && moment === 'told'));
  const isOther = ({ id, view }: Heard) => id !== telling.main(view);
  const kept = isSplit ? honest.flatMap((by) => keptBy(by, heard, placesIn(heard), quorum)) : [];
  return {
    scene,
    members,
    quorum,
    place,
    liars,
    silent,
    firstLeader,
    steps,
    record,
    hasLines: votes.some(({ hasLines }) => hasLines),
    isLine: (vote) => !isOther(vote),
    isOtherKnown: votes.some((vote) => vote.word === 'PROPOSE' && isOther(vote)),
    lies: votes
      .filter((vote) => vote.by === vote.from && telling.isLie(vote) && honest.includes(vote.to))
      .map((vote) => ({ by: vote.by, to: vote.to, isLine: !isOther(vote), atUs: vote.atUs })),
    kept: kept.map((one) => ({ ...one, isLine: one.place !== place || one.id === telling.main(firstView) })),
    telling: told < 0 ? steps.length - 1 : told,
    atUs: startUs,
  };
}

/** The places of blocks that carry lines. */
export function placesIn(heard: readonly Heard[]): number[] {
  return [...new Set(heard.filter(({ word, hasLines }) => word === 'PROPOSE' && hasLines).map(({ place }) => place))];
}
