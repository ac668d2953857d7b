/**
 * Listens to what the replicas of a demonstration hear, and keeps what is worth being seen again.
 */

import type { Origin } from '../lib/replicas.ts';
import { SharedStream } from '../lib/shared-stream.ts';
import { type Heard, readLine, readTrace } from '../lib/stage/record.ts';
import { placesIn, type Scene, type Story, storyOf } from '../lib/stage/story.ts';

/** Lines that are kept to make stories of. */
const MOST_HEARD = 4_000;
/** A story is told once it has been quiet for so long. */
const QUIET_MS = 600;
/** Stories in the history; each has some hundred lines. */
const MOST_KEPT = 12;
const MOST_LINES = 300;
/** Blocks that simply stood: not each carries a line of this room. */
const MOST_PLAIN = 30;
/** A change of leaders without a line is a story, too, if nothing follows for so long. */
const ALONE_US = 1_500_000;

export class Recorder {
  /** What happened, the latest first. */
  history = $state.raw<readonly Story[]>([]);
  /** Blocks that simply stood, the latest first. */
  plain = $state.raw<readonly Story[]>([]);
  readonly #cluster: string;
  readonly #members: number;
  #heard: Heard[] = [];
  readonly #told = new Set<string>();
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(cluster: string, members: number, origins: readonly Origin[]) {
    [this.#cluster, this.#members] = [cluster, members];
    this.#restore();
    const stream = new SharedStream<string>({
      name: `outvote.heard.${cluster}`,
      source: (tell) => {
        const sources = origins.map(({ url }) => new EventSource(`${url}/api/v1/heard`));
        const hear = ({ data }: MessageEvent) => tell(String(data));
        sources.forEach((source) => source.addEventListener('heard', hear));
        return () => sources.forEach((source) => source.close());
      },
      hear: (lines) => this.#take(lines),
    });
    // The replicas tell it while somebody looks.
    const look = () => (document.visibilityState === 'visible' ? stream.start() : stream.stop());
    document.addEventListener('visibilitychange', look);
    look();
  }

  /** The stories of a scene that happened here, the latest first. */
  stories(scene: Scene): readonly Story[] {
    return scene === 'agree' ? this.plain : this.history.filter((story) => story.scene === scene);
  }

  #take(lines: string): void {
    const heard = lines.split('\n').flatMap((line) => readLine(line) ?? []);
    this.#heard.push(...heard);
    if (heard.some(({ word }) => word !== 'OTHER')) {
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.#look(), QUIET_MS);
    }
  }

  /** Tells what has come to its end. */
  #look(): void {
    this.#heard = this.#heard.sort((a, b) => a.atUs - b.atUs).slice(-MOST_HEARD);
    const isNew = (place: number) => !this.#told.has(`block ${place}`);
    const stories = placesIn(this.#heard)
      .filter(isNew)
      .flatMap((place) => storyOf(this.#heard, place, this.#members) ?? []);
    stories.forEach((story) => {
      this.#told.add(`block ${story.place}`);
      this.#tellChange(story.record);
    });
    const alone = this.#changeAlone();
    const [plain, special] = [stories.filter(({ scene }) => scene === 'agree'), stories.filter(({ scene }) => scene !== 'agree')];
    this.plain = [...plain.reverse(), ...this.plain].slice(0, MOST_PLAIN);
    if (special.length > 0 || alone !== null) {
      this.history = [...special.reverse(), ...(alone === null ? [] : [alone]), ...this.history].slice(0, MOST_KEPT);
      this.#save();
    }
  }

  #tellChange(record: readonly Heard[]): void {
    record.filter(({ word }) => word === 'SUSPECT').forEach(({ view }) => this.#told.add(`view ${view}`));
  }

  /** Leaders change also while nobody writes. */
  #changeAlone(): Story | null {
    const suspected = this.#heard.filter(({ word, view }) => word === 'SUSPECT' && !this.#told.has(`view ${view}`));
    const [first] = suspected;
    if (first === undefined) {
      return null;
    }
    const around = this.#heard.filter(({ atUs }) => atUs > first.atUs - ALONE_US && atUs < first.atUs + ALONE_US);
    const story = storyOf(around, -1, this.#members);
    if (story === null || story.scene !== 'dies') {
      return null;
    }
    this.#tellChange(story.record);
    return story;
  }

  get #key(): string {
    return `outvote.stage.${this.#cluster}`;
  }

  #save(): void {
    const kept = this.history.map(({ place, record }) => ({ place, lines: record.slice(0, MOST_LINES).map(({ line }) => line) }));
    try {
      localStorage.setItem(this.#key, JSON.stringify(kept));
    } catch {
      // Then it is not there after a reload.
    }
  }

  #restore(): void {
    try {
      const kept = JSON.parse(localStorage.getItem(this.#key) ?? '[]') as { place: number; lines: string[] }[];
      this.history = kept.flatMap(({ place, lines }) => storyOf(readTrace(lines.join('\n')), place, this.#members) ?? []);
      this.history.forEach(({ place, record }) => {
        this.#told.add(`block ${place}`);
        this.#tellChange(record);
      });
    } catch {
      this.history = [];
    }
  }
}

/** The one that listens, once the page knows that this is a demonstration. */
class Recording {
  recorder = $state.raw<Recorder | null>(null);

  begin(cluster: string, members: number, origins: readonly Origin[]): void {
    this.recorder ??= new Recorder(cluster, members, origins);
  }
}

export const recording = new Recording();
