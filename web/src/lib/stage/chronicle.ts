/** Finds the stories in what the machines heard: in a whole trace, or while lines keep coming. */

import { answerStory, blockStory, contradictions } from './block-story.ts';
import { changeStory } from './change-story.ts';
import { type Heard, inOrder, readTrace } from './record.ts';
import { isVote } from './seats.ts';
import type { Story } from './story.ts';

/** Lines of which stories are made, at most. */
const MOST_HEARD = 4_000;
/** A story has ended once nothing has belonged to it for so long. */
const QUIET_US = 500_000;
/** How often the lines are looked through. */
const LOOK_US = 200_000;
/** A machine that lies again so soon is no news. */
const AGAIN_US = 60_000_000;
const MOST_NEWS = 12;
/** Blocks that were simply kept: not each carries a line of the open room. */
const MOST_PLAIN = 30;

/** Each story that may be there, by a name that stays the same while more is heard. */
function candidates(heard: readonly Heard[], members: number): [string, () => Story | null][] {
  const places = new Set(heard.filter(({ place }) => place >= 0).map(({ place }) => place));
  const ended = new Set(heard.filter(({ word }) => word === 'ENTERED').map(({ view }) => view - 1));
  // The end of a leader that lied is part of the lie's story.
  contradictions(heard.filter(isVote)).forEach(({ from, view }) => from === view % members && ended.delete(view));
  return [
    ...[...places].flatMap((place): [string, () => Story | null][] => [
      [`block ${place}`, () => blockStory(heard, place, members)],
      [`answers ${place}`, () => answerStory(heard, place, members)],
    ]),
    ...[...ended].map((view): [string, () => Story | null] => [`view ${view}`, () => changeStory(heard, view, members)]),
  ];
}

/** All that happens in a trace, the earliest first. */
export function findStories(heard: readonly Heard[], members: number): Story[] {
  return candidates(heard, members)
    .flatMap(([, find]) => find() ?? [])
    .sort((a, b) => a.atUs - b.atUs);
}

export const isNews = ({ kind }: Story) => kind !== 'agree';

export class Chronicle {
  /** Lies and changes of leaders, the latest first. */
  news: readonly Story[] = [];
  /** Blocks that were simply kept, the latest first. */
  plain: readonly Story[] = [];
  readonly #members: number;
  #heard: Heard[] = [];
  #told = new Set<string>();
  #lookedUs = 0;
  /** Until then something that was heard may still become a story. */
  #busyUs = 0;

  /** `saved` is what `save` gave at an earlier visit. */
  constructor(members: number, saved: string | null = null) {
    this.#members = members;
    try {
      const records = JSON.parse(saved ?? '[]') as { lines: string[] }[];
      this.news = records.flatMap(({ lines }) => findStories(readTrace(lines.join('\n')), members).find(isNews) ?? []);
    } catch {
      // Then nothing is known of earlier visits.
    }
  }

  save(): string {
    return JSON.stringify(this.news.map(({ place, record }) => ({ place, lines: record.map(({ line }) => line) })));
  }

  /** The machines' signs of life are its clock: they tell it that a story has ended. */
  take(lines: string): void {
    const heard = readTrace(lines);
    const nowUs = heard.at(-1)?.atUs ?? this.#lookedUs;
    this.#heard = [...this.#heard, ...heard].slice(-MOST_HEARD);
    // Each machine has a stream of its own, and one may come long after the others.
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
    // Late lines have a block told again.
    this.plain = this.plain.filter(({ place }) => place !== story.place || story.kind === 'made' || story.kind === 'dies');
    if (!isNews(story)) {
      this.plain = [story, ...this.plain].slice(0, MOST_PLAIN);
    } else if (!this.news.some((earlier) => isSameLiar(earlier) && (earlier.kind === 'made') === (story.kind === 'made'))) {
      this.news = [story, ...this.news].slice(0, MOST_NEWS);
    }
  }
}
