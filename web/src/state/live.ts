/** Keeps an open page up to date: it hears what one replica tells, and asks for the rest. */

import { committeeIn } from '../lib/pinned-committee.ts';
import { areEqual, toHex } from '../lib/bytes.ts';
import { readEntry } from '../lib/chat/entries.ts';
import { NEWEST_RULES } from '../lib/chat/source.ts';
import { Events, type News } from '../lib/events.ts';
import { home } from '../lib/home.ts';
import { formatJson, type Json, parseJson } from '../lib/json.ts';
import { field, type Origin } from '../lib/replicas.ts';
import { SharedStream } from '../lib/shared-stream.ts';
import type { Cluster } from './cluster.svelte.ts';
import type { Chat } from './chat.svelte.ts';

/**
 * While something happens, the list of rooms, which tells of news in all of them, is asked for
 * again so often; by a page that nobody sees only so that its title can tell of news.
 */
const ROOMS_MS = 2_000;
const UNSEEN_MS = 20_000;
/** A page that nobody sees, and that shares no stream, gives its own back after so long. */
const REST_MS = 5_000;
/** Under the old rules the page looks for new ones: so soon, and then less and less often. */
const RULES_MS = [500, 10_000] as const;
/** How long a replica may take to say how it is. */
const SELF_MS = 3_000;
/** Replicas give a sign of life each second, and one that hangs is left within two. */
const SILENCE_MS = 4_000;

/** What a replica sent; `undefined` if it is no JSON. */
function parsed(data: string): Json | undefined {
  try {
    return parseJson(data);
  } catch {
    return undefined;
  }
}

export class Live {
  readonly #chat: Chat;
  readonly #cluster: Cluster;
  readonly #learnVersion: () => Promise<void>;
  readonly #stream: SharedStream<News>;
  /** How things stand, for tabs that come late. */
  readonly #latest = new Map<'open' | 'status', News>();
  #next: ReturnType<typeof setTimeout> | undefined;
  #nextAtMs = Infinity;
  /** Rounds of questions to all replicas about themselves, and the latest that each answered. */
  #selvesAsked = 0;
  readonly #selvesTaken = new Map<number, number>();

  constructor(chat: Chat, cluster: Cluster, learnVersion: () => Promise<void>) {
    [this.#chat, this.#cluster, this.#learnVersion] = [chat, cluster, learnVersion];
    const { replicas, source, committee } = chat;
    this.#stream = new SharedStream({
      name: `outvote.events.${toHex(committee.cluster)}`,
      source: (tell) => {
        const events = new Events(replicas.origins, () => source.eventsPath(), tell);
        events.start();
        return () => events.stop();
      },
      hear: (news) => this.#hear(news),
      recap: () => [...this.#latest.values()],
      silenceMs: SILENCE_MS,
    });
  }

  start(): void {
    this.#stream.start();
    this.#awaitRules(RULES_MS[0]);
    let rest: ReturnType<typeof setTimeout> | undefined;
    document.addEventListener('visibilitychange', () => {
      clearTimeout(rest);
      if (document.visibilityState === 'visible') {
        this.#stream.start();
        this.refreshSoon(0);
      } else if (!this.#stream.isShared) {
        rest = setTimeout(() => {
          this.#stream.stop();
          this.refreshSoon();
        }, REST_MS);
      }
    });
    for (const change of ['online', 'offline']) {
      addEventListener(change, () => this.#cluster.look());
    }
  }

  #hear(news: News): void {
    const cluster = this.#cluster;
    switch (news.kind) {
      case 'open':
        this.#latest.clear();
        this.#latest.set('open', news);
        this.#chat.replicas.mark(news.origin, true);
        cluster.reporter = news.origin;
        [cluster.isLive, cluster.isOwnSilent] = [true, news.origin.id !== cluster.me];
        cluster.look();
        void this.#catchUp(news.origin);
        break;
      case 'lost':
        this.#latest.clear();
        this.#chat.replicas.mark(news.origin, false);
        cluster.isLive = false;
        cluster.look();
        // Another cluster refuses what was signed for this one.
        void this.#leaveIfReplaced(news.origin);
        break;
      case 'status': {
        this.#latest.set('status', news);
        const before = this.#executed();
        cluster.take(news.data);
        if (this.#executed() > before) {
          this.#chat.sender.hurry();
        }
        // Also where nothing is executed: what replicas say of themselves may have changed.
        this.refreshSoon();
        break;
      }
      case 'evidence':
        cluster.takeEvidence(news.data);
        break;
      case 'room': {
        const name = field(parsed(news.data), 'room');
        void this.#chat.rooms.opened.find((room) => room.name === name)?.hear();
        // Also unseen: it may be a letter to the visitor, who is told of it.
        this.refreshSoon(ROOMS_MS);
        break;
      }
      case 'message': {
        const entry = readEntry(parsed(news.data) ?? null);
        if (entry !== null && cluster.reporter !== null) {
          this.#chat.rooms.hear(entry, cluster.reporter);
          this.refreshSoon();
        }
        break;
      }
      case 'alive':
    }
  }

  /** New rules begin to hold by themselves, also where nothing else happens. */
  #awaitRules(waitMs: number): void {
    const { source } = this.#chat;
    const { version } = source;
    if (version >= NEWEST_RULES) {
      return;
    }
    setTimeout(() => {
      void this.#learnVersion().then(() => {
        if (source.version > version) {
          this.refreshSoon(0);
        }
        this.#awaitRules(Math.min(2 * waitMs, RULES_MS[1]));
      });
    }, waitMs);
  }

  /** Grows when the reporter has executed something. Of the others it does not know. */
  #executed(): number {
    return (this.#cluster.status?.replicas ?? []).reduce((sum, { executed }) => sum + executed, 0);
  }

  /**
   * Begins anew if this page's own replica belongs to another cluster, as after "Start over":
   * nothing here holds for that one. The start asks whether to trust it.
   */
  async #leaveIfReplaced(origin: Origin): Promise<boolean> {
    if (origin.url !== home()) {
      return false;
    }
    try {
      const shown = committeeIn(await this.#chat.replicas.getFrom(origin, '/api/v1/cluster'));
      const isReplaced = !areEqual(shown.cluster, this.#chat.committee.cluster);
      if (isReplaced) {
        if (shown.demo) {
          // The room that the address names is gone.
          history.replaceState(null, '', location.pathname + location.search);
        }
        location.reload();
      }
      return isReplaced;
    } catch {
      return false; // Who says nothing sound replaces nobody.
    }
  }

  /**
   * What came while no connection stood. Not the report: the stream begins with it, and one that
   * was asked for could come after a newer one.
   */
  async #catchUp(origin: Origin): Promise<void> {
    if (await this.#leaveIfReplaced(origin)) {
      return;
    }
    const { sender, rooms } = this.#chat;
    sender.hurry();
    const selves = this.refreshSelves().then(() => this.#cluster.watch());
    await Promise.all([selves, rooms.refresh(), rooms.current?.refresh(), this.#learnVersion()]);
  }

  /** Looks for news in a while, however often this is called. */
  refreshSoon(waitMs = document.visibilityState === 'visible' ? ROOMS_MS : UNSEEN_MS): void {
    if (this.#nextAtMs <= Date.now() + waitMs) {
      return;
    }
    clearTimeout(this.#next);
    this.#nextAtMs = Date.now() + waitMs;
    this.#next = setTimeout(() => {
      this.#nextAtMs = Infinity;
      void Promise.all([this.#chat.rooms.refresh(), this.refreshSelves()]);
      if (document.visibilityState !== 'visible' && !this.#stream.isShared) {
        this.refreshSoon();
      }
    }, waitMs);
  }

  /**
   * Asks every replica what it says of itself. An answer to an earlier question that comes late
   * does not count any more.
   */
  async refreshSelves(): Promise<void> {
    const { replicas } = this.#chat;
    this.#selvesAsked += 1;
    const asked = this.#selvesAsked;
    await Promise.all(
      replicas.origins.map(async (origin) => {
        const json = await replicas.getFrom(origin, '/status', SELF_MS).catch(() => undefined);
        if (asked > (this.#selvesTaken.get(origin.id) ?? 0)) {
          this.#selvesTaken.set(origin.id, asked);
          if (json === undefined) {
            this.#cluster.missSelf(origin.id);
          } else {
            this.#cluster.takeSelf(origin.id, formatJson(json));
          }
        }
      }),
    );
  }
}
