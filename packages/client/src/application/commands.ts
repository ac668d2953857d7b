/** Passes one session's commands to its sender, and reports their results, also across visits. */

import { abortable, pause } from '../blobs/waiting.ts';
import { coalesced } from '../browser/coalesced.ts';
import { Listeners } from '../browser/listeners.ts';
import type { SignedRequest, Signer } from '../client/request.ts';
import { areEqual, toHex } from '../encoding/bytes.ts';
import { batching } from '../sending/batching.ts';
import { deliveryOf } from '../sending/delivery.ts';
import type { Proven } from '../sending/options.ts';
import { commandIdOf, Outbox } from '../sending/outbox.ts';
import type { Sender } from '../sending/sender.ts';
import { Submission } from '../sending/submission.ts';
import type { SigningKey } from '../storage/keys.ts';
import { BATCH, Batches } from './batches.ts';
import { OutcomeUnknownError } from './errors.ts';
import { type Result, Results } from './results.ts';
import { RETRY_MS, retryPause, type Services } from './services.ts';

/** The pause before another attempt after the storage has failed. */
const RECOVERY_MS = 2_000;
/** How often to ask for the receipt of a request whose nonce is already used. */
const RECEIPT_ATTEMPTS = 5;
const NONCE_REUSED = 'another client used this key at the same time, so the command was not executed. Execute it again';

type Command = { id: number; payload: Uint8Array };
export type Settlement = Command & { result: Result };

export type Session = {
  /** This key numbers and signs the requests. */
  key: SigningKey;
  /** The user's key, if that is not `key`. */
  author: Signer | null;
  /** Whether other devices may number requests under `key` too. */
  isShared?: boolean;
};

type Tracked = Command & {
  /** Returns the command's ID in the outbox, once it is stored. */
  storedId(): number | null;
  /** True while the command may be leaving the outbox without a result. */
  isCancelling?: boolean;
  /** The call that waits for the result. A command from an earlier visit has none. */
  call?: { resolve(result: Result): void; reject(error: unknown): void };
};

let lastId = 0;

/** Returns true if another request took the nonce, so that this one can never be executed. */
const isDisplaced = ({ verdict }: Proven, { digest }: SignedRequest) =>
  verdict.kind === 'nonce-reused' || !areEqual(verdict.request, digest);

export class Commands {
  readonly #services: Services;
  readonly #key: SigningKey;
  readonly #outbox: Outbox;
  readonly #results: Results;
  readonly #sender: Sender<Submission>;
  readonly #tracked = new Set<Tracked>();
  readonly #listeners = new Listeners<Settlement>();
  /** Results from earlier visits wait here for the first listener. */
  readonly #unreported: (Settlement & { forget(): Promise<unknown> })[] = [];
  readonly #collect = coalesced(() => this.#persevere(() => this.#collectResults()));
  #onDrained = (): void => undefined;
  /** Resolves when no command is pending for the first time. */
  readonly drained = new Promise<void>((resolve) => (this.#onDrained = resolve));
  #after: Promise<void> | undefined;
  #isStarted = false;
  #isNonceChecked: boolean;

  constructor(services: Services, { key, author, isShared }: Session) {
    this.#services = services;
    this.#key = key;
    this.#isNonceChecked = key.isNew;
    const { cluster } = services.membership;
    this.#outbox = new Outbox(this.#sessionIn(cluster));
    this.#results = new Results(this.#sessionIn(cluster));
    const missed = new WeakMap<SignedRequest, number>();
    const batches = new Batches(services.replicas);
    const nextNonce = () => services.caller.nextNonce(key);
    this.#sender = services.core.openSender({
      key,
      nextNonce,
      restore: (payload) => new Submission(payload),
      retryMs: RETRY_MS,
      // All clusters share the key's queue, in which a command's lane is its cluster.
      queue: {
        place: () => ({ lane: cluster, isUrgent: false }),
        owns: (lane) => lane === cluster,
        isRetried: isDisplaced,
        ...batching({
          batchSize: BATCH,
          // The stored nonce is outdated if another device has used it, or if the browser's data is
          // an old copy. The last commands of a batch could then get unused nonces, and be executed
          // before the first ones.
          currentNonce: async (count) => (isShared || (count > 1 && !this.#isNonceChecked) ? this.#currentNonce() : 0),
          author,
        }),
      },
      isLost: async (request) => {
        const count = (missed.get(request) ?? 0) + Number(((await nextNonce()) ?? 0) > request.nonce);
        missed.set(request, count);
        return count > RECEIPT_ATTEMPTS;
      },
      transport: (submission) => {
        const { waiting } = this.#sender;
        const isOldest = waiting.find(({ isOpen, signedPayload }) => isOpen && signedPayload !== null) === submission;
        return batches.transportOf(submission, waiting.length, isOldest);
      },
      record: (outcome, submission) => this.#record(outcome, submission),
      onProgress: () => void this.#collect(),
      onError: (cause) => this.#endCalls(cause),
    });
  }

  async #currentNonce(): Promise<number> {
    const { caller, closed } = this.#services;
    for (let attempt = 0; ; attempt += 1) {
      const next = await abortable(caller.nextNonce(this.#key), closed);
      if (next !== null) {
        this.#isNonceChecked = true;
        return next;
      }
      await retryPause(attempt, closed);
    }
  }

  #sessionIn(cluster: string): string {
    return `${cluster}/${toHex(this.#key.publicKey)}`;
  }

  /** Loads the commands that earlier visits left behind. Nothing is sent before `after`. */
  async resume(after?: Promise<void>): Promise<void> {
    const { cluster, replaced } = this.#services.membership;
    this.#after = after;
    if (this.#key.isNew) {
      await this.#outbox.advance(1);
    }
    // An earlier cluster may have executed its requests, so they must not be signed again.
    for (const outbox of replaced.map((earlier) => new Outbox(this.#sessionIn(earlier)))) {
      for (const { nonce, payload } of await outbox.waiting()) {
        if (payload !== null) {
          this.#unreported.push({ id: (lastId += 1), payload, result: null, forget: () => outbox.drop(nonce) });
        }
      }
    }
    await this.#outbox.mergeLanes(replaced, cluster);
    const stored = await this.#stored();
    for (const { id, payload, result } of await this.#results.prune()) {
      if (!stored.has(id)) {
        this.#settle({ id: (lastId += 1), payload, storedId: () => id }, id, result);
      }
    }
    stored.forEach((payload, id) => this.#tracked.add({ id: (lastId += 1), payload, storedId: () => id }));
    return stored.size > 0 ? this.#start() : this.#onDrained();
  }

  #start(): void {
    if (!this.#isStarted) {
      this.#isStarted = true;
      void this.#persevere(() => this.#sender.resume(this.#after)).then(this.#collect);
    }
  }

  pending(): Command[] {
    return [...this.#tracked];
  }

  onSettled(listener: (settlement: Settlement) => void): () => void {
    const remove = this.#listeners.add(listener);
    // React removes its first listener at once during development, which must not lose anything.
    queueMicrotask(() => this.#report());
    return remove;
  }

  #report(): void {
    for (const settlement of this.#listeners.isEmpty ? [] : this.#unreported.splice(0)) {
      this.#listeners.emit(settlement);
      // If this fails, the next visit reports the command again.
      settlement.forget().catch(() => undefined);
    }
  }

  /** Returns the command's verified result. `signal` cancels it only while it has no nonce. */
  async execute(payload: Uint8Array, signal: AbortSignal): Promise<Result> {
    const submission = new Submission(payload);
    const command: Tracked = { id: (lastId += 1), payload, storedId: () => deliveryOf(submission).letter };
    const result = new Promise<Result>((resolve, reject) => (command.call = { resolve, reject }));
    this.#tracked.add(command);
    // A call that is aborted at once stores nothing.
    await Promise.resolve();
    if (signal.aborted) {
      this.#tracked.delete(command);
      throw signal.reason;
    }
    this.#start();
    void this.#sender.send(submission).end.then((end) => {
      if (end.kind === 'unsent') {
        this.#tracked.delete(command);
        command.call?.reject(new Error('the browser could not store the command. Check that the device has free space'));
      }
    });
    return abortable(result, signal).catch(async (cause: unknown) => {
      const message = 'the wait has ended, but the command may still be executed, so do not execute it again';
      throw !signal.aborted || (await this.#cancel(command, submission)) ? cause : new OutcomeUnknownError(message, { cause });
    });
  }

  /** Returns true if the command will never be sent. A closed client leaves it to the next one. */
  async #cancel(command: Tracked, submission: Submission): Promise<boolean> {
    command.isCancelling = true;
    const isCancelled = !this.#services.closed.aborted && (await this.#sender.cancel(submission).catch(() => false));
    command.isCancelling = false;
    if (isCancelled) {
      this.#tracked.delete(command);
    }
    void this.#collect();
    return isCancelled;
  }

  /** Returns the payloads in the outbox by their IDs, oldest first. */
  async #stored(): Promise<Map<number, Uint8Array>> {
    const { entries, waiting } = await this.#outbox.letters();
    const { cluster } = this.#services.membership;
    const queued = waiting.filter(({ room }) => room === cluster);
    const signed = entries.flatMap((entry) => (entry.payload ? [{ id: commandIdOf(entry), payload: entry.payload }] : []));
    return new Map([...signed, ...queued].map(({ id, payload }) => [id, payload]));
  }

  #endCalls(cause: unknown): void {
    const error = new OutcomeUnknownError('the client failed while it sent the command, which may still be executed', { cause });
    this.#tracked.forEach(({ call }) => call?.reject(error));
  }

  /** Repeats `work` until the storage lets it succeed, or the client is closed. */
  async #persevere(work: () => Promise<void>): Promise<void> {
    const { closed } = this.#services;
    while (!closed.aborted) {
      try {
        return await work();
      } catch (cause) {
        this.#endCalls(cause);
        await pause(RECOVERY_MS, closed).catch(() => undefined);
      }
    }
  }

  #record(outcome: Proven | null, submission: Submission): Promise<void> {
    const { nonce, payload } = submission;
    const { letter, request } = deliveryOf(submission);
    const { status, membership } = this.#services;
    let result: Result = null;
    if (outcome !== null && request !== null) {
      const { answer, answeredIn, sequence } = outcome.verdict;
      status.onVerified();
      if (answeredIn > membership.committee.epoch) {
        void membership.refresh();
      }
      // The requests of earlier releases have no place in the queue to which they could return.
      const refused = { code: 'nonce-reused', message: NONCE_REUSED };
      result = { answer: isDisplaced(outcome, request) ? { refused } : answer, block: Number(sequence) };
    }
    return this.#results.put({ id: letter ?? nonce ?? 0, payload, result });
  }

  /** Settles the oldest commands that have left the outbox, whichever tab has delivered them. */
  async #collectResults(): Promise<void> {
    const known = this.#oldestStored();
    const gone = await this.#outbox.countGone(
      known.map(({ id }) => id),
      this.#services.membership.cluster,
    );
    const firstWaiting = known.findIndex(({ command }, at) => at === gone || command.isCancelling);
    const done = (firstWaiting < 0 ? known : known.slice(0, firstWaiting)).filter(({ command }) => this.#tracked.has(command));
    if (done.length > 0 && !this.#services.closed.aborted) {
      const results = await this.#results.take(done);
      done.forEach(({ command, id }, at) => this.#settle(command, id, results[at] ?? null));
    }
    if (this.#tracked.size === 0) {
      this.#onDrained();
    } else if (known.length === BATCH && firstWaiting < 0) {
      void this.#collect();
    }
  }

  /** Returns at most one batch, so that the work for each result does not grow with the queue. */
  #oldestStored(): { command: Tracked; id: number; isReturned: boolean }[] {
    const known = [];
    for (const command of this.#tracked) {
      const id = command.storedId();
      if (id !== null && known.push({ command, id, isReturned: command.call !== undefined }) === BATCH) {
        break;
      }
    }
    return known;
  }

  #settle(command: Tracked, storedId: number, result: Result): void {
    const { id, payload, call } = command;
    this.#tracked.delete(command);
    this.#services.caller.reached(result?.block ?? 0);
    if (call === undefined) {
      this.#unreported.push({ id, payload, result, forget: () => this.#results.markReported(storedId) });
      this.#report();
    } else {
      this.#listeners.emit({ id, payload, result });
      call.resolve(result);
    }
  }
}
