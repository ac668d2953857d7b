/** Listens to the replicas of a demonstration, and keeps what is worth being seen again. */

import { toHex } from '../lib/bytes.ts';
import { SharedStream } from '../lib/shared-stream.ts';
import { Chronicle } from '../lib/stage/chronicle.ts';
import { type Story, summary } from '../lib/stage/story.ts';
import type { Chat } from '../state/chat.svelte.ts';
import { demo } from '../state/demo.svelte.ts';

const EVENTS = ['heard', 'start-over'];

class Recorder {
  /** Lies and changes of leaders, and blocks that were simply kept; the latest first. */
  news = $state.raw<readonly Story[]>([]);
  plain = $state.raw<readonly Story[]>([]);
  /** The Stage while it is open. */
  onnews: ((story: Story) => void) | null = null;

  begin({ committee, replicas, hasStage }: Chat): void {
    const cluster = toHex(committee.cluster);
    const key = `outvote.stage.${cluster}`;
    const chronicle = new Chronicle(
      committee.n,
      stored(() => localStorage.getItem(key)),
    );
    this.news = chronicle.news;
    const stream = new SharedStream<[event: string, data: string]>({
      name: `outvote.demo.${cluster}`,
      source: (tell) => {
        const sources = replicas.origins.map(({ url }) => new EventSource(`${url}/api/v1/heard`));
        const hear = ({ type, data }: MessageEvent) => tell([type, String(data)]);
        sources.forEach((source) => EVENTS.forEach((event) => source.addEventListener(event, hear)));
        return () => sources.forEach((source) => source.close());
      },
      hear: ([event, data]) => (event === 'heard' ? hasStage && this.#hear(chronicle, key, data) : demo.hearRestart(data)),
    });
    // The replicas tell it while somebody looks.
    const look = () => (document.visibilityState === 'visible' ? stream.start() : stream.stop());
    document.addEventListener('visibilitychange', look);
    look();
  }

  #hear(chronicle: Chronicle, key: string, lines: string): void {
    const known = this.news;
    chronicle.take(lines);
    [this.news, this.plain] = [chronicle.news, chronicle.plain];
    if (this.news === known) {
      return;
    }
    stored(() => localStorage.setItem(key, chronicle.save()));
    for (const story of this.news.filter((one) => !known.includes(one)).reverse()) {
      this.onnews?.(story);
      // Of a proven lie the status line tells by itself.
      if (this.onnews === null && (story.kind === 'dies' || story.kind === 'made')) {
        demo.offer(summary(story));
      }
    }
  }
}

/** Without storage, nothing is there after a reload. */
function stored<T>(use: () => T): T | null {
  try {
    return use();
  } catch {
    return null;
  }
}

export const recorder = new Recorder();
