/**
 * Subscribes to the event streams of the demo's replicas, and keeps the events that are worth
 * replaying.
 */

import { SharedStream } from 'outvote-client/browser';
import { toHex } from 'outvote-client/encoding';
import { scoped } from '../lib/storage/scope.ts';
import { StoryLog } from '../lib/stage/story-log.ts';
import { type Story, summary } from '../lib/stage/story.ts';
import type { Chat } from '../state/chat.svelte.ts';
import { demo } from '../state/demo.svelte.ts';
import { onRestart } from './reset-countdown.ts';

const EVENTS = ['heard', 'start-over'];

class Recorder {
  /**
   * Replays, newest first. `news` holds lies and view changes, and `plain` holds blocks that
   * committed normally.
   */
  news = $state.raw<readonly Story[]>([]);
  plain = $state.raw<readonly Story[]>([]);
  /** Called for each new entry in `news`. The Stage sets this callback while it is open. */
  onnews: ((story: Story) => void) | null = null;

  begin({ committee, replicas, hasStage }: Chat): void {
    const cluster = toHex(committee.cluster);
    const key = `outvote.stage.${cluster}`;
    const storyLog = new StoryLog(
      committee.n,
      stored(() => localStorage.getItem(key)),
    );
    this.news = storyLog.news;
    const stream = new SharedStream<[event: string, data: string]>({
      name: scoped(`outvote.demo.${cluster}`),
      source: (emit) => {
        const sources = replicas.origins.map(({ url }) => new EventSource(`${url}/api/v1/heard`));
        const onEvent = ({ type, data }: MessageEvent) => emit([type, String(data)]);
        sources.forEach((source) => EVENTS.forEach((event) => source.addEventListener(event, onEvent)));
        return () => sources.forEach((source) => source.close());
      },
      onEvent: ([event, data]) => (event === 'heard' ? hasStage && this.#onEvent(storyLog, key, data) : onRestart(data)),
    });
    // Keep the event streams open only while the tab is visible.
    const onVisibility = () => (document.visibilityState === 'visible' ? stream.start() : stream.stop());
    document.addEventListener('visibilitychange', onVisibility);
    onVisibility();
  }

  #onEvent(storyLog: StoryLog, key: string, lines: string): void {
    const known = this.news;
    storyLog.take(lines);
    [this.news, this.plain] = [storyLog.news, storyLog.plain];
    if (this.news === known) {
      return;
    }
    stored(() => localStorage.setItem(key, storyLog.save()));
    for (const story of this.news.filter((one) => !known.includes(one)).reverse()) {
      this.onnews?.(story);
      // Proven lies need no offer, because the status line already reports them.
      if (this.onnews === null && (story.kind === 'dies' || story.kind === 'made')) {
        demo.offer(summary(story));
      }
    }
  }
}

/**
 * Runs a storage operation and returns `null` if it fails. Without storage, replays are lost on
 * reload.
 */
function stored<T>(use: () => T): T | null {
  try {
    return use();
  } catch {
    return null;
  }
}

export const recorder = new Recorder();
