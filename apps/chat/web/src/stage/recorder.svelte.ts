/**
 * Subscribes to the event streams of the demo's replicas, and keeps the events that are worth
 * replaying.
 */

import { SharedStream } from 'outvote-client/browser';
import { toHex } from 'outvote-client/encoding';
import { scoped } from '../lib/storage/scope.ts';
import { accountOf, type Report } from '../lib/stage/account.ts';
import { readTrace } from '../lib/stage/record.ts';
import { StoryLog } from '../lib/stage/story-log.ts';
import { type Story, summary } from '../lib/stage/story.ts';
import type { Chat } from '../state/chat.svelte.ts';
import { demo } from '../state/demo.svelte.ts';
import { reportsOf } from './reports.ts';
import { onRestart } from './reset-countdown.ts';

const EVENTS = ['heard', 'start-over'];

class Recorder {
  /**
   * Replays, newest first. `news` holds lies and view changes, and `plain` holds the other
   * blocks.
   */
  news = $state.raw<readonly Story[]>([]);
  plain = $state.raw<readonly Story[]>([]);
  /** Called for each new entry in `news`. The Stage sets this callback while it is open. */
  onnews: ((story: Story) => void) | null = null;
  /** The story that the status line offers. */
  #offered: Story | undefined;

  begin(chat: Chat): void {
    const { committee, replicas, hasStage } = chat;
    const cluster = toHex(committee.cluster);
    // Each committee has its own stories, because a liar's number may belong to an honest replica
    // after a membership change.
    const keyOf = (epoch: bigint) => `outvote.stage.${cluster}${epoch > 0n ? `.${epoch}` : ''}`;
    let { epoch } = committee;
    let key = keyOf(epoch);
    let storyLog = new StoryLog(
      committee.n,
      stored(() => localStorage.getItem(key)),
    );
    this.news = storyLog.news;
    let reconnect = (): void => undefined;
    const onLines = (lines: string) => {
      if (epoch !== committee.epoch) {
        stored(() => localStorage.removeItem(key));
        epoch = committee.epoch;
        key = keyOf(epoch);
        storyLog = storyLog.afterMembershipChange(committee.n);
        // The browser would wait for seconds before it reconnects to a replaced replica.
        reconnect();
      }
      if (demo.replacing !== null && readTrace(lines).some(({ to }) => to === demo.replacing)) {
        demo.recordedEpoch = epoch;
      }
      this.#onEvent(chat, storyLog, key, lines);
    };
    const stream = new SharedStream<[event: string, data: string]>({
      name: scoped(`outvote.demo.${cluster}`),
      source: (emit) => {
        const onEvent = ({ type, data }: MessageEvent) => emit([type, String(data)]);
        const sources = new Map<string, EventSource>();
        reconnect = () => {
          for (const { url } of replicas.origins.filter(({ url }) => sources.get(url)?.readyState !== EventSource.OPEN)) {
            sources.get(url)?.close();
            const source = new EventSource(`${url}/api/v1/heard`);
            EVENTS.forEach((event) => source.addEventListener(event, onEvent));
            sources.set(url, source);
          }
        };
        reconnect();
        return () => {
          reconnect = () => undefined;
          sources.forEach((source) => source.close());
        };
      },
      onEvent: ([event, data]) => (event === 'heard' ? hasStage && onLines(data) : onRestart(data)),
    });
    // Keep the event streams open only while the tab is visible.
    const onVisibility = () => (document.visibilityState === 'visible' ? stream.start() : stream.stop());
    document.addEventListener('visibilitychange', onVisibility);
    onVisibility();
  }

  #onEvent({ cluster }: Chat, storyLog: StoryLog, key: string, lines: string): void {
    const known = this.news;
    storyLog.take(lines, () => conditionsOf(reportsOf(cluster)));
    this.news = storyLog.news;
    this.plain = storyLog.plain;
    if (this.news !== known) {
      stored(() => localStorage.setItem(key, storyLog.save()));
    }
    for (const story of this.news.filter((one) => !known.includes(one)).reverse()) {
      this.onnews?.(story);
      // Proven lies need no offer, because the status line already reports them.
      if (this.onnews === null && (story.kind === 'dies' || story.kind === 'made')) {
        this.#offered = story;
        demo.offer(summary(story));
      }
    }
    if (demo.news !== null && accountOf(reportsOf(cluster), this.news).latest !== this.#offered) {
      demo.news = null;
    }
  }
}

function conditionsOf(reports: readonly Report[]) {
  return {
    liars: reports.filter(({ side, isProven }) => side === 'lies' || isProven).map(({ id }) => id),
    behaviours: reports.map(({ behaviour }) => behaviour),
  };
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
