/** Stores commands in the outbox, and tracks each until it has a result, also across visits. */

import { abortable, pause } from '../blobs/waiting.ts';
import { Outbox, type OutboxEntry } from '../client/outbox.ts';
import { toHex } from '../encoding/bytes.ts';
import { Delivery, type Result, type Services } from './delivery.ts';
import { OutcomeUnknownError } from './errors.ts';
import { Listeners } from './listeners.ts';
import { Results } from './results.ts';
import type { StatusTracker } from './status.ts';
import { updateStored } from './stored-value.ts';

/** The pause before the delivery continues after the storage has failed. */
const RECOVERY_MS = 2_000;

/** `id` is the command's number within this client. */
type Command = { id: number; payload: Uint8Array };
export type Settlement = Command & { result: Result };

type Tracked = Command & {
  /** The command's ID in the outbox, once it is stored. */
  storedId?: number;
  /** The call that waits for the result. A command from an earlier visit has none. */
  call?: { resolve(result: Result): void; reject(error: unknown): void };
};

/** Earlier releases stored only a nonce, which is always lower than the queue's IDs. */
const storedIdOf = ({ letter, nonce }: OutboxEntry) => letter?.id ?? nonce;

export class Commands {
  readonly #services: Services;
  readonly #status: StatusTracker;
  readonly #outbox: Outbox;
  readonly #results: Results;
  readonly #delivery: Delivery;
  readonly #tracked = new Set<Tracked>();
  readonly #listeners = new Listeners<Settlement>();
  /** Results from earlier visits wait here for the first listener. */
  readonly #unreported: (Settlement & { forget(): Promise<void> })[] = [];
  #lastId = 0;
  /** Each queue runs one task at a time, which keeps the commands in the order of their calls. */
  #storing: Promise<unknown> = Promise.resolve();
  #sending: Promise<unknown> = Promise.resolve();
  #isRecovering = false;

  constructor(services: Services, status: StatusTracker) {
    [this.#services, this.#status] = [services, status];
    const session = this.#sessionIn(services.membership.cluster);
    [this.#outbox, this.#results] = [new Outbox(session), new Results(session)];
    this.#delivery = new Delivery(services, this.#outbox, (entry, result) => this.#onResult(entry, result));
  }

  #sessionIn(cluster: string): string {
    return `${cluster}/${toHex(this.#services.key.publicKey)}`;
  }

  /** Loads the commands that earlier visits left behind, and starts to deliver them. */
  async resume(): Promise<void> {
    const { key, membership } = this.#services;
    if (key.isNew) {
      await this.#outbox.advance(1);
    }
    // An earlier cluster may have executed its requests, so they must not be signed again.
    for (const outbox of membership.predecessors.map((cluster) => new Outbox(this.#sessionIn(cluster)))) {
      for (const { nonce, payload } of await outbox.waiting()) {
        if (payload !== null) {
          this.#unreported.push({ id: (this.#lastId += 1), payload, result: null, forget: () => outbox.drop(nonce) });
        }
      }
    }
    const { all } = await this.#stored();
    for (const { id, payload, result } of await this.#results.prune()) {
      if (all.every((waiting) => waiting.id !== id)) {
        await this.#settle({ id: (this.#lastId += 1), payload }, id, result);
      }
    }
    all.forEach(({ id, payload }) => this.#tracked.add({ id: (this.#lastId += 1), storedId: id, payload }));
    this.#send();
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

  /** Returns the command's verified result. `signal` ends the wait, but not a delivery. */
  async execute(payload: Uint8Array, signal: AbortSignal): Promise<Result> {
    const command: Tracked = { id: (this.#lastId += 1), payload };
    const result = new Promise<Result>((resolve, reject) => (command.call = { resolve, reject }));
    this.#tracked.add(command);
    let mayBeStored = false;
    const store = async () => {
      // The queue derives its IDs from the time, which must not repeat even with a coarse clock.
      const nowMs = await updateStored<number>('queue-time', (last = 0) => Math.max(last + 1, Date.now()));
      signal.throwIfAborted();
      mayBeStored = true;
      command.storedId = await this.#outbox.enqueue(this.#services.membership.cluster, payload, false, nowMs);
      this.#send();
    };
    this.#storing = this.#storing.then(store).catch((error: unknown) => {
      this.#tracked.delete(command);
      command.call?.reject(error);
    });
    return abortable(result, signal).catch((cause: unknown) => {
      const message = 'the wait has ended, but the command may still be executed, so do not execute it again';
      throw mayBeStored && signal.aborted ? new OutcomeUnknownError(message, { cause }) : cause;
    });
  }

  /** All clusters share the key's queue, in which a command's `room` is its cluster. */
  async #stored() {
    const { cluster, predecessors } = this.#services.membership;
    const { entries, waiting } = await this.#outbox.contents();
    const queued = waiting.filter(({ room }) => room === cluster || predecessors.includes(room));
    const signed = entries.map((entry) => ({ id: storedIdOf(entry), payload: entry.payload ?? new Uint8Array() }));
    return { entries, queued, all: [...signed, ...queued] };
  }

  #send(): void {
    this.#sending = this.#sending
      .then(() => this.#drain())
      .catch((cause: unknown) => {
        const error = new OutcomeUnknownError('the client failed while it sent the command, which may still be executed', {
          cause,
        });
        this.#tracked.forEach(({ call }) => call?.reject(error));
        this.#recover().catch(() => undefined);
      });
  }

  /** Throws if the client is closed. */
  async #recover(): Promise<void> {
    if (!this.#isRecovering) {
      this.#isRecovering = true;
      await pause(RECOVERY_MS, this.#services.closed);
      this.#isRecovering = false;
      this.#send();
    }
  }

  async #drain(): Promise<void> {
    while (!this.#services.closed.aborted) {
      // Commands that were called together are sent together.
      await this.#storing;
      const expected = [...this.#tracked].flatMap((command) => (command.storedId ? [[command.storedId, command] as const] : []));
      const { entries, queued, all } = await this.#stored();
      const present = new Set(all.map(({ id }) => id));
      for (const [id, command] of expected.filter(([id]) => !present.has(id))) {
        // Another tab has delivered the command.
        await this.#settle(command, id, (await this.#results.get(id))?.result ?? null);
      }
      if (all.length === 0) {
        return;
      }
      await (entries.length > 0 ? this.#delivery.send(entries) : this.#delivery.sign(queued));
    }
  }

  async #onResult(entry: OutboxEntry, result: Result): Promise<void> {
    const storedId = storedIdOf(entry);
    if (result !== null) {
      this.#status.onVerified();
    }
    await this.#results.put(storedId, entry.payload ?? new Uint8Array(), result);
    await this.#outbox.drop(entry.nonce);
    const command = [...this.#tracked].find((one) => one.storedId === storedId);
    if (command !== undefined) {
      await this.#settle(command, storedId, result);
    }
  }

  async #settle(command: Tracked, storedId: number, result: Result): Promise<void> {
    const { id, payload, call } = command;
    this.#services.caller.reached(result?.block ?? 0);
    if (call === undefined) {
      this.#unreported.push({ id, payload, result, forget: () => this.#results.markReported(storedId, false) });
      this.#report();
    } else {
      await this.#results.markReported(storedId, true);
      this.#listeners.emit({ id, payload, result });
      call.resolve(result);
    }
    this.#tracked.delete(command);
  }
}
