/**
 * Finds replayable events ("stories") in the messages that replicas received, in a complete trace
 * or a live stream.
 */

import { answerStory, blockStory, contradictions } from './block-story.ts';
import { changeStory } from './change-story.ts';
import { type TraceEvent, inOrder, readTrace } from './record.ts';
import { isVote } from './seats.ts';
import type { Story } from './story.ts';

/** The maximum number of trace lines that are kept for finding stories. */
const MAX_HEARD = 4_000;
/** A story is complete once no related message has arrived for this long. */
const QUIET_US = 500_000;
/** The interval between searches for new stories. */
const LOOK_US = 200_000;
/** A repeated lie by the same replica within this time is not reported again. */
const AGAIN_US = 60_000_000;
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
function candidates(heard: readonly TraceEvent[], members: number): [string, () => Story | null][] {
  const places = new Set(heard.filter(({ place }) => place >= 0).map(({ place }) => place));
  const ended = new Set(heard.filter(({ word }) => word === 'ENTERED').map(({ view }) => view - 1));
  // The view change after a leader's lie belongs to the story of that lie.
  contradictions(heard.filter(isVote)).forEach(({ from, view }) => from === view % members && ended.delete(view));
  return [
    ...[...places].flatMap((place): [string, () => Story | null][] => [
      [`block ${place}`, () => blockStory(heard, place, members)],
      [`answers ${place}`, () => answerStory(heard, place, members)],
    ]),
    ...[...ended].map((view): [string, () => Story | null] => [`view ${view}`, () => changeStory(heard, view, members)]),
  ];
}

/** Returns all stories in a trace, earliest first. */
export function findStories(heard: readonly TraceEvent[], members: number): Story[] {
  return candidates(heard, members)
    .flatMap(([, find]) => find() ?? [])
    .sort((a, b) => a.atUs - b.atUs);
}

export const isNews = ({ kind }: Story) => kind !== 'agree';

export class StoryLog {
  /** The stories of lies and view changes, latest first. */
  news: readonly Story[] = [];
  /** The stories of blocks that were committed normally, latest first. */
  plain: readonly Story[] = [];
  readonly #members: number;
  #heard: TraceEvent[] = [];
  #told = new Set<string>();
  #lookedUs = 0;
  /** The time until which received messages may still become a story. */
  #busyUs = 0;

  /** `saved` is the result of `save` from an earlier visit. */
  constructor(members: number, saved: string | null = null) {
    this.#members = members;
    try {
      const records = JSON.parse(saved ?? '[]') as { lines: string[] }[];
      this.news = records.flatMap(({ lines }) => findStories(readTrace(lines.join('\n')), members).find(isNews) ?? []);
    } catch {
      // The saved data is unreadable, so start without earlier stories.
    }
  }

  save(): string {
    return JSON.stringify(this.news.map(({ place, record }) => ({ place, lines: record.map(({ line }) => line) })));
  }

  /**
   * Adds trace lines. The timestamps of the replicas' heartbeats serve as the clock that decides
   * when a story is complete.
   */
  take(lines: string): void {
    const heard = readTrace(lines);
    const nowUs = heard.at(-1)?.atUs ?? this.#lookedUs;
    this.#heard = [...this.#heard, ...heard].slice(-MAX_HEARD);
    // Each replica has its own stream, and one stream may lag far behind the others.
    for (const { place } of heard.filter(({ word }) => word !== 'OTHER')) {
      this.#busyUs = Math.max(nowUs, this.#lookedUs) + QUIET_US;
      this.#told.delete(`block ${place}`);
    }
    if (this.#lookedUs <= this.#busyUs && Math.abs(nowUs - this.#lookedUs) >= LOOK_US) {
      this.#lookedUs = nowUs;
      this.#look(nowUs);
    }
  }

  #look(nowUs: number): void {
    const told = new Set<string>();
    for (const [name, find] of candidates(inOrder(this.#heard), this.#members)) {
      const story = this.#told.has(name) ? null : find();
      const hasEnded = story !== null && story.record.every(({ atUs }) => atUs <= nowUs - QUIET_US);
      if (hasEnded) {
        this.#keep(story);
      }
      if (hasEnded || this.#told.has(name)) {
        told.add(name);
      }
    }
    this.#told = told;
  }

  #keep(story: Story): void {
    const isSameLiar = ({ kind, machine, atUs }: Story) =>
      kind !== 'dies' && story.kind !== 'dies' && machine === story.machine && atUs > story.atUs - AGAIN_US;
    // Replace the block's earlier story, because late trace lines cause a block to be processed
    // again.
    this.plain = this.plain.filter(({ place }) => place !== story.place || story.kind === 'made' || story.kind === 'dies');
    if (!isNews(story)) {
      this.plain = [story, ...this.plain].slice(0, MAX_PLAIN);
    } else if (!this.news.some((earlier) => isSameLiar(earlier) && (earlier.kind === 'made') === (story.kind === 'made'))) {
      this.news = [story, ...this.news].slice(0, MAX_NEWS);
    }
  }
}
