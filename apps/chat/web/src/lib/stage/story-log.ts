/**
 * Finds replayable events ("stories") in the messages that replicas received, in a complete trace
 * or a live stream.
 */

import { answerStory, blockStory, contradictions } from './block-story.ts';
import { changeStory } from './change-story.ts';
import { type TraceEvent, inOrder, readTrace } from './record.ts';
import { isVote } from './ballots.ts';
import type { Story } from './story.ts';

/** The maximum number of trace lines that are kept for finding stories. */
const MAX_EVENTS = 4_000;
/** A story is complete once no related message has arrived for this long. */
const QUIET_US = 500_000;
/** The interval between searches for new stories. */
const POLL_US = 200_000;
const MAX_NEWS = 12;
/**
 * How many ordinary commits to keep. Several are needed, because not every block has a message for
 * the current room.
 */
const MAX_PLAIN = 30;

/**
 * Returns a finder function for each possible story, with a key that stays stable as more messages
 * arrive.
 */
function candidates(events: readonly TraceEvent[], members: number): [string, () => Story | null][] {
  const places = new Set(events.filter(({ place }) => place >= 0).map(({ place }) => place));
  const ended = new Set(events.filter(({ word }) => word === 'ENTERED').map(({ view }) => view - 1));
  // The view change after a leader's lie belongs to the story of that lie.
  contradictions(events.filter(isVote)).forEach(({ from, view }) => from === view % members && ended.delete(view));
  return [
    ...[...places].flatMap((place): [string, () => Story | null][] => [
      [`block ${place}`, () => blockStory(events, place, members)],
      [`answers ${place}`, () => answerStory(events, place, members)],
    ]),
    ...[...ended].map((view): [string, () => Story | null] => [`view ${view}`, () => changeStory(events, view, members)]),
  ];
}

/** Returns all stories in a trace, earliest first. */
export function findStories(events: readonly TraceEvent[], members: number): Story[] {
  return candidates(events, members)
    .flatMap(([, find]) => find() ?? [])
    .sort((a, b) => a.atUs - b.atUs);
}

export const isNews = ({ kind }: Story) => kind !== 'agree';
/** Returns true if the story shows the votes on one block. */
export const isAboutVotes = ({ kind }: Story) => kind !== 'dies' && kind !== 'made';

/** Returns the replicas' present conditions, which a new story keeps. */
type Conditions = () => { liars: readonly number[]; behaviours: readonly string[] };

export class StoryLog {
  /** The stories of lies and view changes, latest first. */
  news: readonly Story[] = [];
  /** The stories of the other blocks, such as those that were committed normally, latest first. */
  plain: readonly Story[] = [];
  readonly #members: number;
  #events: TraceEvent[] = [];
  #reported = new Set<string>();
  #polledUs = 0;
  /** The time until which received messages may still become a story. */
  #busyUs = 0;

  /** `saved` is the result of `save` from an earlier visit. */
  constructor(members: number, saved: string | null = null) {
    this.#members = members;
    try {
      const records = JSON.parse(saved ?? '[]') as { lines: string[]; knownLiars?: number[]; behaviour?: string }[];
      this.news = records.flatMap(({ lines, knownLiars = [], behaviour = '' }) => {
        const story = findStories(readTrace(lines.join('\n')), members).find(isNews);
        return story === undefined ? [] : { ...story, knownLiars, behaviour };
      });
    } catch {
      // The saved data is unreadable, so start without earlier stories.
    }
  }

  save(): string {
    return JSON.stringify(
      this.news.map(({ record, knownLiars, behaviour }) => ({ lines: record.map(({ line }) => line), knownLiars, behaviour })),
    );
  }

  /**
   * Returns the log for the next committee, whose views start at 0 again and whose replicas have
   * not lied yet. The votes on earlier messages can still be replayed.
   */
  afterMembershipChange(members: number): StoryLog {
    const next = new StoryLog(members);
    next.plain = [...this.news.filter(isAboutVotes), ...this.plain].sort((a, b) => b.place - a.place).slice(0, MAX_PLAIN);
    return next;
  }

  /**
   * Adds trace lines. The timestamps of the replicas' heartbeats serve as the clock that decides
   * when a story is complete.
   */
  take(lines: string, conditions: Conditions = () => ({ liars: [], behaviours: [] })): void {
    const events = readTrace(lines);
    const nowUs = events.at(-1)?.atUs ?? this.#polledUs;
    this.#events = [...this.#events, ...events].slice(-MAX_EVENTS);
    // Each replica has its own stream, and one stream may lag far behind the others.
    for (const { place } of events.filter(({ word }) => word !== 'OTHER')) {
      this.#busyUs = Math.max(this.#busyUs, nowUs + QUIET_US, this.#polledUs + QUIET_US);
      this.#reported.delete(`block ${place}`);
    }
    if (this.#polledUs <= this.#busyUs && Math.abs(nowUs - this.#polledUs) >= POLL_US) {
      this.#polledUs = nowUs;
      this.#poll(nowUs, conditions);
    }
  }

  #poll(nowUs: number, conditions: Conditions): void {
    const sent = new Set<string>();
    for (const [name, find] of candidates(inOrder(this.#events), this.#members)) {
      const story = this.#reported.has(name) ? null : find();
      const hasEnded = story !== null && story.record.every(({ atUs }) => atUs <= nowUs - QUIET_US);
      if (hasEnded) {
        const { liars, behaviours } = conditions();
        this.#keep({ ...story, knownLiars: liars, behaviour: behaviours[story.machine] ?? '' });
      }
      if (hasEnded || this.#reported.has(name)) {
        sent.add(name);
      }
    }
    this.#reported = sent;
  }

  #keep(story: Story): void {
    // Replace the block's earlier story, because late trace lines cause a block to be processed
    // again.
    this.plain = this.plain.filter(({ place }) => place !== story.place || !isAboutVotes(story));
    // A replica loses its vote with its first equivocation, so a later one changes nothing.
    const isRepeated = isAboutVotes(story) && this.news.some((one) => isAboutVotes(one) && one.machine === story.machine);
    if (isNews(story) && !isRepeated) {
      this.news = [story, ...this.news].slice(0, MAX_NEWS);
    } else if (isAboutVotes(story)) {
      this.plain = [story, ...this.plain].slice(0, MAX_PLAIN);
    }
  }
}
