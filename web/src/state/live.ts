/**
 * Keeps an open page up to date. It listens to one replica, which can prove news and cannot invent
 * any. What that replica leaves out shows in the members' statements, and is asked for.
 */

import type { Asker } from '../lib/asker.ts';
import { areEqual, toHex } from '../lib/bytes.ts';
import { NEWEST_RULES } from '../lib/chat/source.ts';
import { Events, type News, type Told } from '../lib/events.ts';
import { count, field, formatJson, type Json, parseJson } from '../lib/json.ts';
import { committeeIn } from '../lib/pinned-committee.ts';
import type { Origin } from '../lib/replicas.ts';
import { SharedStream } from '../lib/shared-stream.ts';
import type { Statements } from '../lib/statements.ts';
import { Backlog } from '../lib/tasks.ts';
import type { Chat } from './chat.svelte.ts';

const LOOK_MS = 250;
/** While something happens, the open room and the list of rooms are asked for so often. */
const [ROOM_MS, LIST_MS] = [1_000, 2_000];
/** And the visitor's own devices so often. */
const DEVICES_MS = 3_000;
/** All replicas are asked how the members are: so often in doubt, and while one is away. */
const [DOUBT_MS, AWAY_MS] = [1_000, 5_000];
/** And so often while all is well: clocks drift, and old statements would come to look fresh. */
const CALM_MS = 300_000;
/** How long a new stream may take to bring fresh statements. */
const GRACE_MS = 1_000;
/** The page returns to its own replica so soon, and later each time that it has to leave again. */
const RETURN_MS = [2_000, 60_000] as const;
/** A tab becomes idle after it has been hidden for this long, and then uses the idle stream. */
const IDLE_AFTER_MS = 5_000;
/** An idle tab asks for statements if none has arrived for this long. Its stream takes 30 s. */
const IDLE_POLL_MS = 35_000;
/** An idle tab asks all replicas this often while it hears of too few members. */
const IDLE_DOUBT_MS = 120_000;
/** An idle tab repeats a failed query this often. For `AWAKE_MS` after an event it is faster. */
const [IDLE_RETRY_MS, AWAKE_MS] = [60_000, 5_000];
/** Under older rules the page looks for newer ones so often, while something happens. */
const RULES_MS = 2_000;
/** A member that says it holds evidence is asked for it so often. */
const EVIDENCE_MS = 30_000;
/** After so long without news the tab that holds the stream is taken to stand still. */
const SILENCE_MS = 4_000;
/** Events that wait to be checked. The page asks for what it drops. */
const MOST_WAITING = 32;

/** What a replica sent; `null` if it is no JSON. */
function parsed(data: string): Json {
  try {
    return parseJson(data);
  } catch {
    return null;
  }
}

export class Live {
  readonly #chat: Chat;
  readonly #statements: Statements;
  readonly #asker: Asker;
  /** Visible tabs share one stream, and idle tabs share another one that sends far less. */
  readonly #streams: Record<'active' | 'idle', SharedStream<News>>;
  /** The connection, in the tab that holds it. */
  #events: Events | null = null;
  /** When the last event arrived, and how many members' statements were fresh then. */
  #heard = { atMs: 0, fresh: Infinity };
  /** Whether replicas tell this browser nothing: then it holds no stream. */
  #isOutside = false;
  /** By member, when the newest statement that the stream brought was signed. */
  readonly #carried = new Map<number, number>();
  #openedMs = 0;
  #returnMs: number = RETURN_MS[0];
  #surveys = 0;
  /** The mark at the last look, and when the rules were last asked for. */
  readonly #marks = { looked: 0, rules: -1 };
  #isListHinted = false;
  /** When each recurring question was last asked. */
  readonly #askedMs = new Map<string, number>();
  // Apart, so that no flood of entries makes the members look away.
  readonly #words = new Backlog<Told>(1, (told) => this.#takeStatements(told));
  readonly #news = new Backlog<Told>(MOST_WAITING, (told) => this.#take(told));

  constructor(chat: Chat, statements: Statements, asker: Asker) {
    [this.#chat, this.#statements, this.#asker] = [chat, statements, asker];
    this.#streams = { active: this.#share(false), idle: this.#share(true) };
  }

  get #isIdle(): boolean {
    return this.#statements.isIdle;
  }

  #share(isIdle: boolean): SharedStream<News> {
    const { replicas, source, committee, cluster } = this.#chat;
    return new SharedStream<News>({
      name: `outvote.${isIdle ? 'idle' : 'live'}.${toHex(committee.cluster)}`,
      source: (tell) => {
        const events = new Events(replicas, () => source.livePath(), tell, isIdle);
        this.#events = events;
        void events.listen();
        return () => {
          events.stop();
          this.#events = this.#events === events ? null : this.#events;
        };
      },
      hear: (news) => (isIdle === this.#isIdle ? this.#hear(news) : undefined),
      recap: () => (cluster.isLive && cluster.reporter !== null ? [{ kind: 'open', origin: cluster.reporter }] : []),
      ...(!isIdle && { silenceMs: SILENCE_MS }),
    });
  }

  start(): void {
    this.#isOutside = this.#chat.isOutside;
    this.#listen();
    setInterval(() => this.#look(), LOOK_MS);
    let rest: ReturnType<typeof setTimeout> | undefined;
    const restIfHidden = () => {
      clearTimeout(rest);
      rest = document.visibilityState === 'visible' ? undefined : setTimeout(() => this.#setIdle(true), IDLE_AFTER_MS);
    };
    restIfHidden();
    document.addEventListener('visibilitychange', () => {
      restIfHidden();
      if (document.visibilityState === 'visible') {
        this.#setIdle(false);
        // The page's clock stands still while its computer sleeps.
        void this.survey();
      }
    });
    for (const change of ['online', 'offline']) {
      addEventListener(change, () => this.#chat.cluster.look());
    }
    addEventListener('online', () => this.#chat.sender.hurry());
  }

  /** The members have changed: all are asked anew how they are. */
  crossed(): void {
    this.#statements.forget();
    this.#carried.clear();
    this.#openedMs = performance.now();
    this.#isListHinted = true;
    void this.survey();
    void this.#chat.rooms.current?.refresh();
    this.#chat.sender.hurry();
  }

  #setIdle(isIdle: boolean): void {
    if (isIdle !== this.#isIdle) {
      this.#statements.isIdle = isIdle;
      this.#openedMs = performance.now();
      this.#listen();
    }
  }

  #listen(): void {
    const { active, idle } = this.#streams;
    const [wanted, other] = this.#isIdle ? [idle, active] : [active, idle];
    other.stop();
    // Hidden tabs that cannot share a stream would use up the browser's six connections. They poll.
    if (this.#isOutside || (this.#isIdle && !idle.isShared)) {
      wanted.stop();
    } else {
      wanted.start();
    }
  }

  #hear(news: News): void {
    const { cluster, replicas, sender } = this.#chat;
    if ('data' in news) {
      this.#heard.atMs = performance.now();
      (news.kind === 'statements' ? this.#words : this.#news).add(news);
      return;
    }
    const { origin } = news;
    cluster.isLive = news.kind === 'open';
    replicas.mark(origin, cluster.isLive);
    if (cluster.isLive) {
      [cluster.reporter, cluster.isOwnSilent] = [origin, origin.id !== cluster.me];
      this.#carried.clear();
      this.#openedMs = performance.now();
      sender.hurry();
    }
    cluster.look();
    void this.#leaveIfReplaced(origin);
  }

  async #takeStatements({ data, origin }: Told): Promise<void> {
    const signed = await this.#statements.take(parsed(data), origin);
    signed.forEach((signedMs, id) => this.#carried.set(id, signedMs));
    this.#heard.fresh = this.#freshCarried();
    this.#look();
  }

  /** Fetches statements from one replica, for an idle tab that no stream reaches. */
  async #poll(): Promise<void> {
    const { replicas } = this.#chat;
    const fetch = async (origin: Origin) => ({ origin, json: await replicas.getFrom(origin, '/api/v1/statements') });
    const got = await replicas.first(fetch, IDLE_AFTER_MS).catch(() => null);
    if (got !== null) {
      this.#hear({ kind: 'statements', data: formatJson(got.json), origin: got.origin });
    }
  }

  async #take({ kind, data, origin }: Told): Promise<void> {
    const { cluster, rooms, source } = this.#chat;
    const json = parsed(data);
    if (kind === 'evidence') {
      await cluster.takeEvidence(json);
    } else if (kind === 'entries') {
      const page = await source.told(json, origin);
      if (page !== null) {
        rooms.hear(page.room, page, page.block);
      }
    } else {
      // A hint proves nothing, and only makes the page ask.
      this.#asker.hint(origin, count(field(json, 'sequence')) ?? 0);
      this.#isListHinted = true;
      void rooms.opened.find(({ name }) => name === field(json, 'room'))?.refresh();
    }
  }

  /** Says whether so long has passed since this was last due. */
  #isDue(what: string, everyMs: number): boolean {
    const nowMs = performance.now();
    const isResting = this.#isIdle && what !== 'poll' && nowMs - this.#heard.atMs > AWAKE_MS;
    const isDue = nowMs - (this.#askedMs.get(what) ?? -Infinity) >= Math.max(everyMs, isResting ? IDLE_RETRY_MS : 0);
    if (isDue) {
      this.#askedMs.set(what, nowMs);
    }
    return isDue;
  }

  /** Shows how the members are, and asks again for whatever is older than the mark. */
  #look(): void {
    const { cluster, committee, rooms, sender, source } = this.#chat;
    const { mark, present, isDoubtful, all } = this.#statements;
    cluster.take(all);
    if (this.#isOutside !== this.#chat.isOutside) {
      this.#isOutside = !this.#isOutside;
      this.#listen();
    }
    this.#lookAtDevices(mark);
    if (this.#isOutside) {
      // Without fresh statements an old answer would pass.
      if (this.#surveys === 0 && this.#isDue('survey', this.#isIdle ? CALM_MS : LIST_MS)) {
        void this.survey();
      }
      return;
    }
    const isPoor = this.#carries() < Math.min(committee.quorum, present);
    const isMissed = present < committee.n || cluster.isOwnSilent;
    const activeMs = isDoubtful || isPoor ? DOUBT_MS : isMissed ? AWAY_MS : CALM_MS;
    if (this.#surveys === 0 && this.#isDue('survey', this.#isIdle ? (isPoor ? IDLE_DOUBT_MS : CALM_MS) : activeMs)) {
      void this.survey();
    }
    if (this.#isIdle && performance.now() - this.#heard.atMs > IDLE_POLL_MS && this.#isDue('poll', IDLE_POLL_MS)) {
      void this.#poll();
    }
    if (mark > this.#marks.looked) {
      this.#marks.looked = mark;
      sender.hurry();
    }
    if (rooms.current !== null && rooms.current.block < mark && this.#isDue('room', ROOM_MS)) {
      void rooms.current.refresh();
    }
    if ((rooms.block < mark || this.#isListHinted) && this.#isDue('list', LIST_MS)) {
      this.#isListHinted = false;
      void rooms.refresh();
    }
    // New rules begin to hold with a block.
    if (source.version < NEWEST_RULES && this.#marks.rules < mark && this.#isDue('rules', RULES_MS)) {
      void this.#learnVersion(mark);
    }
    for (const id of this.#isIdle ? [] : cluster.witnesses) {
      if (this.#isDue(`evidence ${id}`, EVIDENCE_MS)) {
        void this.#fetchEvidence(id);
      }
    }
  }

  /** Another device, or the recovery code, may have changed the visitor's list. */
  #lookAtDevices(mark: number): void {
    const { devices, source } = this.#chat;
    if (source.hasDevices && devices.block < mark && this.#isDue('devices', DEVICES_MS)) {
      void devices.look();
    }
  }

  async #learnVersion(mark: number): Promise<void> {
    const { version, rooms } = this.#chat;
    this.#marks.rules = (await this.#chat.learnVersion()) ? mark : -1;
    if (this.#chat.version > version) {
      await Promise.all([rooms.refresh(), rooms.current?.refresh()]);
    }
  }

  /** This member says that it holds evidence, and the stream has not shown it. */
  async #fetchEvidence(id: number): Promise<void> {
    const { replicas, cluster, committee } = this.#chat;
    const origin = replicas.origins.find((one) => one.id === id) ?? cluster.reporter;
    const report = origin && (await replicas.getFrom(origin, '/status').catch(() => null));
    const evidence = field(report, 'evidence');
    for (const one of Array.isArray(evidence) ? evidence.slice(0, 4 * committee.n) : []) {
      await cluster.takeEvidence(one);
    }
  }

  /** Of how many members the stream brings fresh statements. A new one is given time. */
  #carries(): number {
    const isNew = performance.now() - this.#openedMs < GRACE_MS;
    return isNew ? this.#chat.committee.n : this.#isIdle ? this.#heard.fresh : this.#freshCarried();
  }

  #freshCarried(): number {
    return [...this.#carried.values()].filter((signedMs) => this.#statements.isFresh(signedMs)).length;
  }

  /** Asks all replicas how the members are, and moves to one that knows more than the stream. */
  async survey(): Promise<void> {
    this.#surveys += 1;
    this.#askedMs.set('survey', performance.now());
    await this.#statements.survey((origin, count) => {
      this.#consider(origin, count);
      // The statements of another cluster count for nothing here.
      if (count === 0) {
        void this.#leaveIfReplaced(origin);
      }
      this.#chat.cluster.take(this.#statements.all);
    });
    this.#surveys -= 1;
    this.#chat.cluster.take(this.#statements.all);
  }

  /** This replica has just shown fresh statements of so many members. */
  #consider(origin: Origin, count: number): void {
    const { cluster, committee, replicas } = this.#chat;
    const { reporter, isLive } = cluster;
    if (!isLive || reporter === null || reporter.id === origin.id) {
      return;
    }
    const carries = Math.min(this.#carries(), committee.quorum);
    const isHome =
      origin.id === cluster.me && count > 0 && count >= carries && performance.now() - this.#openedMs > this.#returnMs;
    if (isHome) {
      this.#returnMs = Math.min(2 * this.#returnMs, RETURN_MS[1]);
    }
    if (isHome || (count > carries && carries < committee.quorum)) {
      replicas.mark(reporter, isHome);
      this.#openedMs = performance.now();
      void this.#events?.listen(origin);
    }
  }

  /**
   * Begins anew if this page's own replica belongs to another cluster, as after "Start over":
   * nothing here holds for that one. The start asks whether to trust it.
   */
  async #leaveIfReplaced(origin: Origin): Promise<void> {
    if (origin.id !== this.#chat.cluster.me) {
      return;
    }
    try {
      const shown = committeeIn(await this.#chat.replicas.getFrom(origin, '/api/v1/cluster'));
      if (!areEqual(shown.cluster, this.#chat.committee.cluster)) {
        if (shown.demo) {
          // The room that the address names is gone.
          history.replaceState(null, '', location.pathname + location.search);
        }
        location.reload();
      }
    } catch {
      // A replica that says nothing sound replaces nobody.
    }
  }
}
