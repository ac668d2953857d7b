/**
 * Keeps the web app up to date through one replica's event stream. That replica cannot forge
 * events, because they are signed. If it withholds some, the members' status statements reveal
 * that, and the data is queried. `Pacer` decides how often those statements arrive.
 */

import { SharedStream } from 'outvote-client/browser';
import type { Origin, QueryClient } from 'outvote-client/core';
import { areEqual, count, field, formatJson, type Json, parseJson, textIn, toHex } from 'outvote-client/encoding';
import { committeeIn } from 'outvote-client/verify';
import { CURRENT_RULES } from '../lib/chat/source.ts';
import { Events, type News, type ServerEvent } from '../lib/client/events.ts';
import { IDLE_AFTER_MS, OVERDUE_MS, type Pace, Pacer } from '../lib/client/pace.ts';
import { scoped } from '../lib/storage/scope.ts';
import type { Statements } from '../lib/status/statements.ts';
import { Backlog } from '../lib/browser/tasks.ts';
import type { Chat } from './chat.svelte.ts';

const POLL_MS = 250;
/** The intervals at which the open room and the room list are reloaded while they are outdated. */
const ROOM_MS = 1_000;
const LIST_MS = 2_000;
/** The interval at which the user's own devices are reloaded while they are outdated. */
const DEVICES_MS = 3_000;
/**
 * The intervals at which all replicas are asked for statements: while a member's status is
 * uncertain, and while one is offline.
 */
const UNCERTAIN_MS = 1_000;
const OFFLINE_MS = 5_000;
/**
 * The interval at which all replicas are asked for statements in a healthy cluster. Otherwise clock
 * drift could make old statements look fresh.
 */
const HEALTHY_MS = 300_000;
/** How long a new stream may take to bring fresh statements. */
const GRACE_MS = 1_000;
/**
 * The minimum and maximum delay before the stream returns to the serving replica. The delay doubles
 * after each return.
 */
const RETURN_MS = [2_000, 60_000] as const;
/** An idle tab asks all replicas this often while it hears of too few members. */
const IDLE_UNCERTAIN_MS = 120_000;
/** An idle tab repeats a failed query this often. For `AWAKE_MS` after an event it is faster. */
const IDLE_RETRY_MS = 60_000;
const AWAKE_MS = 5_000;
/** The interval at which the web app checks for a newer rules version while new blocks arrive. */
const RULES_MS = 2_000;
/** The interval at which a member that claims to have evidence is asked for it. */
const EVIDENCE_MS = 30_000;
/** After this long without events, the tab that holds the stream is assumed to be suspended. */
const SILENCE_MS = 4_000;
/**
 * The maximum number of events that wait for verification. Dropped events are recovered by queries.
 */
const MAX_WAITING = 32;
/** The events that show that somebody is using the tab. */
const INPUTS = ['keydown', 'input', 'pointerdown', 'pointermove', 'wheel'];

/** Parses an event's data, or returns `null` if it is not JSON. */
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
  readonly #queryClient: QueryClient;
  readonly #isStageOpen: () => boolean;
  /** The tabs with the same pace share one stream. */
  readonly #streams: Record<Pace, SharedStream<News>>;
  readonly #pacer = new Pacer((pace) => this.#onPace(pace));
  /** The connection to a replica. It is set only in the tab that holds the stream. */
  #events: Events | null = null;
  /** When the last event arrived, and how many members' statements were fresh then. */
  #lastEvent = { atMs: 0, fresh: Infinity };
  /** When the stream's latest statements were verified, and how many of them were fresh. */
  #stated = { atMs: 0, fresh: 0 };
  /** Whether this browser is currently denied access to the chat, and so opens no stream. */
  #isOutside = false;
  /** For each member, the signing time of its newest statement that arrived through the stream. */
  readonly #carried = new Map<number, number>();
  #openedMs = 0;
  #returnMs: number = RETURN_MS[0];
  #surveys = 0;
  /** Counts how often the stream was opened. */
  #connections = 0;
  /** The freshness mark at the last periodic check, and at the last query for the rules version. */
  readonly #marks = { looked: 0, rules: -1 };
  #isListHinted = false;
  /** The time at which each recurring query was last sent. */
  readonly #askedMs = new Map<string, number>();
  // Statements have their own queue, so that a flood of entries cannot make members appear offline.
  readonly #statementEvents = new Backlog<ServerEvent>(1, (event) => this.#takeStatements(event));
  readonly #news = new Backlog<ServerEvent>(MAX_WAITING, (event) => this.#take(event));

  constructor(chat: Chat, statements: Statements, queryClient: QueryClient, isStageOpen: () => boolean) {
    this.#chat = chat;
    this.#statements = statements;
    this.#queryClient = queryClient;
    this.#isStageOpen = isStageOpen;
    this.#streams = { active: this.#share('active'), quiet: this.#share('quiet'), idle: this.#share('idle') };
  }

  get isQuiet(): boolean {
    return this.#pacer.pace === 'quiet';
  }

  get #isIdle(): boolean {
    return this.#pacer.pace === 'idle';
  }

  #share(pace: Pace): SharedStream<News> {
    const { replicas, source, committee, cluster } = this.#chat;
    return new SharedStream<News>({
      name: scoped(`outvote.${pace === 'active' ? 'live' : pace}.${toHex(committee.cluster)}`),
      source: (emit) => {
        const events = new Events(replicas, () => source.livePath(), emit, pace);
        this.#events = events;
        void events.listen();
        return () => {
          events.stop();
          this.#events = this.#events === events ? null : this.#events;
        };
      },
      onEvent: (news) => (pace === this.#pacer.pace ? this.#onEvent(news) : undefined),
      catchUpEvents: () => (cluster.isLive && cluster.reporter !== null ? [{ kind: 'open', origin: cluster.reporter }] : []),
      ...(pace !== 'idle' && { silenceMs: SILENCE_MS }),
    });
  }

  start(): void {
    const { cluster } = this.#chat;
    const connect = () => cluster.connect(!this.#isOutside);
    this.#isOutside = this.#chat.isOutside;
    this.#listen();
    connect();
    setInterval(() => this.#tick(), POLL_MS);
    INPUTS.forEach((kind) => addEventListener(kind, () => this.#pacer.wake(), { capture: true, passive: true }));
    this.#pacer.setVisible(document.visibilityState === 'visible');
    document.addEventListener('visibilitychange', () => {
      this.#pacer.setVisible(document.visibilityState === 'visible');
      if (document.visibilityState === 'visible') {
        connect();
        // Recalibrate the replicas' clocks, because the local monotonic clock stops during sleep.
        void this.survey();
      }
    });
    addEventListener('online', connect);
    addEventListener('offline', () => cluster.refresh());
    addEventListener('online', () => this.#chat.sender.retryNow());
  }

  /**
   * Handles a membership change by discarding all statements and reloading the status and the
   * rooms.
   */
  crossed(): void {
    this.#statements.forget();
    this.#carried.clear();
    this.#openedMs = performance.now();
    this.#isListHinted = true;
    void this.survey();
    void this.#chat.rooms.current?.refresh();
    this.#chat.sender.retryNow();
  }

  #onPace(pace: Pace): void {
    if (pace === 'active') {
      // The next queries must wait for fresh statements, which the new stream has yet to bring.
      void this.#statements.current();
    }
    this.#statements.areRare = pace !== 'active';
    this.#openedMs = performance.now();
    this.#listen();
  }

  #listen(): void {
    const wanted = this.#streams[this.#pacer.pace];
    Object.values(this.#streams)
      .filter((stream) => stream !== wanted)
      .forEach((stream) => stream.stop());
    // Hidden tabs that cannot share a stream would use up the browser's six connections. They poll.
    if (this.#isOutside || (this.#isIdle && !wanted.isShared)) {
      wanted.stop();
    } else {
      wanted.start();
    }
  }

  #onEvent(news: News): void {
    const { cluster, replicas, sender } = this.#chat;
    if (news.kind === 'alive') {
      return;
    } else if ('data' in news && news.kind !== 'statements') {
      this.#pacer.wake();
    }
    if (news.kind === 'mark') {
      // Marks have their own queue, and do not wake an idle tab.
      this.#chat.readMarks?.receive(textIn(field(parsed(news.data), 'mark')));
      return;
    } else if (news.kind === 'profiles') {
      this.#queryClient.hint(news.origin, count(field(parsed(news.data), 'sequence')) ?? 0);
      this.#chat.userProfiles?.hint();
      return;
    } else if ('data' in news) {
      this.#lastEvent.atMs = performance.now();
      (news.kind === 'statements' ? this.#statementEvents : this.#news).add(news);
      return;
    }
    const { origin } = news;
    cluster.isLive = news.kind === 'open';
    replicas.mark(origin, cluster.isLive);
    if (cluster.isLive) {
      cluster.reporter = origin;
      cluster.isOwnSilent &&= origin.id !== cluster.me;
      this.#connections += 1;
      if (origin.id !== cluster.me) {
        // The stream may have moved because of this device's own connection, so ask again.
        this.#askedMs.delete('survey');
      }
      this.#carried.clear();
      this.#openedMs = performance.now();
      sender.retryNow();
    }
    cluster.refresh();
    void this.#leaveIfReplaced(origin);
  }

  async #takeStatements({ data, origin }: ServerEvent): Promise<void> {
    const signed = await this.#statements.take(parsed(data), origin);
    signed.forEach((signedMs, id) => this.#carried.set(id, signedMs));
    this.#lastEvent.fresh = this.#freshCarried();
    const fresh = [...signed.values()].filter((signedMs) => this.#statements.isFresh(signedMs)).length;
    this.#stated = { atMs: performance.now(), fresh };
    this.#tick();
  }

  /** Fetches statements from one replica, for an idle tab that no stream reaches. */
  async #poll(): Promise<void> {
    const { replicas } = this.#chat;
    const fetch = async (origin: Origin) => ({ origin, json: await replicas.getFrom(origin, '/api/v1/statements') });
    const got = await replicas.first(fetch, IDLE_AFTER_MS).catch(() => null);
    if (got !== null) {
      this.#onEvent({ kind: 'statements', data: formatJson(got.json), origin: got.origin });
    }
  }

  async #take({ kind, data, origin }: ServerEvent): Promise<void> {
    const { cluster, rooms, source } = this.#chat;
    const json = parsed(data);
    if (kind === 'evidence') {
      await cluster.takeEvidence(json);
    } else if (kind === 'unconfirmed') {
      this.#chat.unconfirmed.refresh();
    } else if (kind === 'entries') {
      const page = await source.verifyPushed(json, origin);
      if (page !== null) {
        rooms.receive(page.room, page, page.block);
      }
    } else {
      // A hint is unsigned, so it only triggers a query.
      this.#queryClient.hint(origin, count(field(json, 'sequence')) ?? 0);
      this.#isListHinted = true;
      void rooms.opened.find(({ name }) => name === field(json, 'room'))?.refresh();
    }
  }

  /**
   * Returns true, and restarts the timer, if the task named `what` has not run within `everyMs`.
   */
  #isDue(what: string, everyMs: number): boolean {
    const nowMs = performance.now();
    const isPaused = this.#isIdle && what !== 'poll' && nowMs - this.#lastEvent.atMs > AWAKE_MS;
    const isDue = nowMs - (this.#askedMs.get(what) ?? -Infinity) >= Math.max(everyMs, isPaused ? IDLE_RETRY_MS : 0);
    if (isDue) {
      this.#askedMs.set(what, nowMs);
    }
    return isDue;
  }

  /**
   * The periodic check: updates the members' status, and reloads any data older than the freshness
   * mark.
   */
  #tick(): void {
    const { cluster, committee, rooms, sender, source, unconfirmed } = this.#chat;
    const { mark, present, isUncertain, all } = this.#statements;
    cluster.take(all);
    if (this.#isOutside !== this.#chat.isOutside) {
      this.#isOutside = !this.#isOutside;
      this.#listen();
      cluster.connect(!this.#isOutside);
    }
    this.#pacer.observe(this.#isCalm, JSON.stringify([mark, cluster.status]));
    if (this.isQuiet) {
      // Everything below reacts to something that would have ended the quiet.
      if (this.#surveys === 0 && this.#isDue('survey', HEALTHY_MS)) {
        void this.survey();
      }
      return;
    }
    this.#checkDevices(mark);
    if (this.#isOutside) {
      // Keep fetching statements without a stream, because otherwise an outdated response would be
      // accepted.
      if (this.#surveys === 0 && this.#isDue('survey', this.#isIdle ? HEALTHY_MS : LIST_MS)) {
        void this.survey();
      }
      return;
    }
    const isDegraded = this.#carries() < Math.min(committee.quorum, present);
    const isMissed = present < committee.n || (cluster.reporter !== null && cluster.reporter.id !== cluster.me);
    const activeMs = isUncertain || isDegraded ? UNCERTAIN_MS : isMissed ? OFFLINE_MS : HEALTHY_MS;
    if (this.#surveys === 0 && this.#isDue('survey', this.#isIdle ? (isDegraded ? IDLE_UNCERTAIN_MS : HEALTHY_MS) : activeMs)) {
      void this.survey();
    }
    if (this.#isIdle && performance.now() - this.#lastEvent.atMs > OVERDUE_MS && this.#isDue('poll', OVERDUE_MS)) {
      void this.#poll();
    }
    if (mark > this.#marks.looked) {
      this.#marks.looked = mark;
      sender.retryNow();
      void unconfirmed.inbox?.settle();
    }
    unconfirmed.follow();
    // U29: a mark waits for the query of the profiles that this may start.
    if (!this.#isIdle) {
      this.#chat.userProfiles?.follow(this.#connections);
    }
    this.#chat.readMarks?.follow(this.#connections, this.#isIdle);
    if (unconfirmed.isPolled && this.#isDue('unconfirmed', this.#isIdle ? OVERDUE_MS : OFFLINE_MS)) {
      unconfirmed.refresh();
    }
    if (rooms.current !== null && rooms.current.block < mark && this.#isDue('room', ROOM_MS)) {
      void rooms.current.refresh();
    }
    if ((rooms.block < mark || this.#isListHinted) && this.#isDue('list', LIST_MS)) {
      this.#isListHinted = false;
      void rooms.refresh();
    }
    // The rules version can change only with a new block.
    if (source.version < CURRENT_RULES && this.#marks.rules < mark && this.#isDue('rules', RULES_MS)) {
      void this.#learnVersion(mark);
    }
    for (const id of this.#isIdle ? [] : cluster.witnesses) {
      if (this.#isDue(`evidence ${id}`, EVIDENCE_MS)) {
        void this.#fetchEvidence(id);
      }
    }
  }

  /**
   * True if nothing is outdated, and the serving replica's stream vouches for a quorum and for
   * every member that is shown as online. Only then can a quiet stream keep the screens true.
   */
  get #isCalm(): boolean {
    const { cluster, committee, devices, rooms, sender, source, unconfirmed } = this.#chat;
    const { mark, present } = this.#statements;
    const isStreaming = !this.#isOutside && cluster.isLive && cluster.reporter?.id === cluster.me;
    const isStated =
      this.#stated.fresh >= Math.max(committee.quorum, present) && performance.now() - this.#stated.atMs < OVERDUE_MS;
    const oldest = Math.min(rooms.block, rooms.current?.block ?? mark, source.hasDevices ? devices.block : mark);
    const isOutdated = oldest < mark || this.#isListHinted || (source.version < CURRENT_RULES && this.#marks.rules < mark);
    const isWaiting = cluster.witnesses.length > 0 || unconfirmed.isPolled || sender.waiting.some(({ isOpen }) => isOpen);
    return isStreaming && isStated && !isOutdated && !isWaiting && !this.#isStageOpen();
  }

  /**
   * Reloads the user's device list, because another device or the recovery code may have changed
   * it.
   */
  #checkDevices(mark: number): void {
    const { devices, source } = this.#chat;
    if (source.hasDevices && devices.block < mark && this.#isDue('devices', DEVICES_MS)) {
      void devices.refresh();
    }
  }

  async #learnVersion(mark: number): Promise<void> {
    const { version, rooms } = this.#chat;
    this.#marks.rules = (await this.#chat.learnVersion()) ? mark : -1;
    if (this.#chat.version > version) {
      await Promise.all([rooms.refresh(), rooms.current?.refresh()]);
    }
  }

  /** Fetches evidence that a member claims to have but that the stream has not delivered. */
  async #fetchEvidence(id: number): Promise<void> {
    const { replicas, cluster, committee } = this.#chat;
    const origin = replicas.origins.find((one) => one.id === id) ?? cluster.reporter;
    const report = origin && (await replicas.getFrom(origin, '/status').catch(() => null));
    const evidence = field(report, 'evidence');
    for (const one of Array.isArray(evidence) ? evidence.slice(0, 4 * committee.n) : []) {
      await cluster.takeEvidence(one);
    }
  }

  /**
   * Returns the number of members whose fresh statements arrive through the stream. A new stream
   * counts as complete during `GRACE_MS`.
   */
  #carries(): number {
    const isNew = performance.now() - this.#openedMs < GRACE_MS;
    return isNew ? this.#chat.committee.n : this.#statements.areRare ? this.#lastEvent.fresh : this.#freshCarried();
  }

  #freshCarried(): number {
    return [...this.#carried.values()].filter((signedMs) => this.#statements.isFresh(signedMs)).length;
  }

  /**
   * Asks all replicas for status statements, and moves the stream to a better-informed replica if
   * there is one.
   */
  async survey(): Promise<void> {
    this.#surveys += 1;
    this.#askedMs.set('survey', performance.now());
    const connection = this.#connections;
    await this.#statements.survey((origin, count) => {
      if (connection === this.#connections) {
        this.#judgeOwn(origin, count);
      }
      this.#consider(origin, count);
      // A replica without any valid statements may now belong to another cluster.
      if (count === 0) {
        void this.#leaveIfReplaced(origin);
      }
      this.#chat.cluster.take(this.#statements.all);
    });
    this.#surveys -= 1;
    this.#chat.cluster.take(this.#statements.all);
  }

  /**
   * While the stream comes from another replica, decides whether the serving replica is silent. It
   * has just relayed fresh statements from `count` members, if it is `origin`.
   */
  #judgeOwn(origin: Origin, count: number): void {
    const { cluster, committee } = this.#chat;
    const carries = Math.min(this.#freshCarried(), committee.quorum);
    if (origin.id === cluster.me && cluster.isLive && cluster.reporter?.id !== origin.id) {
      cluster.isOwnSilent = count === 0 || count < carries;
      cluster.refresh();
    }
  }

  /**
   * Decides whether to move the stream to `origin`, which has just relayed fresh statements from
   * `count` members.
   */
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
   * Reloads the web app if the serving replica now belongs to another cluster, as after "Start
   * over". Startup then decides whether to trust the new cluster.
   */
  async #leaveIfReplaced(origin: Origin): Promise<void> {
    if (origin.id !== this.#chat.cluster.me) {
      return;
    }
    try {
      const shown = committeeIn(await this.#chat.replicas.getFrom(origin, '/api/v1/cluster'));
      if (!areEqual(shown.cluster, this.#chat.committee.cluster)) {
        if (shown.demo) {
          // Remove the room from the URL, because it does not exist in the new demo.
          history.replaceState(null, '', location.pathname + location.search);
        }
        location.reload();
      }
    } catch {
      // An invalid or missing response is no reason to reload.
    }
  }
}
