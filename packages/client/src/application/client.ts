/** The client on bytes, for any application that is served with `Program::web_api`. */

import { BlobClient } from '../blobs/client.ts';
import { abortable } from '../blobs/waiting.ts';
import { baseUrl } from '../browser/base-url.ts';
import { RejectedError } from '../client/query-client.ts';
import { type Origin, Replicas, UnreachableError } from '../client/replicas.ts';
import { CoreClient, type Status } from '../core-client.ts';
import { bytesOf, concat, toHex } from '../encoding/bytes.ts';
import { keyFromSecret, type SigningKey } from '../storage/keys.ts';
import type { Answer } from '../verify/format.ts';
import type { ByteClient, ByteValues, CallOptions, ConnectBytesOptions, Pending, Settled } from './api.ts';
import { MAX_SUBMITS } from './batches.ts';
import { download, upload } from './blobs.ts';
import { Caller, Purpose } from './caller.ts';
import { Commands, type Session } from './commands.ts';
import { retryPause, type Services } from './services.ts';
import { OutcomeUnknownError } from './errors.ts';
import { Membership } from './membership.ts';
import { ownGateways } from './own-gateway.ts';
import { StatusTracker } from './status.ts';
import { browserKey, sessionKey, storedSessionKey } from './user-key.ts';
import { Watches } from './watches.ts';

const QUERY_TIMEOUT_MS = 30_000;
const CHECK_MS = 10_000;
/** The replicas' limits. Those of queries leave room for the caller's signature. */
const MAX_BYTES = { command: 68 * 1024, query: 63 * 1024, watch: 3 * 1024 };

async function originsOf(gateways: readonly string[] | undefined): Promise<Origin[]> {
  const urls = gateways ?? ('location' in globalThis ? await ownGateways(baseUrl()) : []);
  if (!Array.isArray(urls) || urls.length === 0 || !urls.every((url) => /^https?:\/\/[^/]/.test(url))) {
    throw new TypeError("gateways must list the replicas' web addresses, such as ['http://127.0.0.1:4000']");
  }
  return [...new Set(urls.map((url: string) => url.replace(/\/$/, '')))].map((url, id) => ({ id, url }));
}

/** Returns a copy, so that the caller can reuse its buffer. */
function checked(use: keyof typeof MAX_BYTES, bytes: Uint8Array): Uint8Array {
  if (!(bytes instanceof Uint8Array)) {
    throw new TypeError(`a ${use} must be a Uint8Array. To pass other values, use connect with your generated types`);
  } else if (bytes.length > MAX_BYTES[use]) {
    throw new RangeError(`a ${use} can have at most ${MAX_BYTES[use]} bytes, but this one has ${bytes.length}`);
  }
  return new Uint8Array(bytes);
}

function outcomeOf(answer: Answer | undefined): { output: Uint8Array } | { error: Error } {
  if (answer === undefined) {
    return {
      error: new OutcomeUnknownError('the replicas no longer have the result of this command, which may have been executed'),
    };
  }
  return 'refused' in answer ? { error: new RejectedError(answer.refused) } : { output: answer.done.slice() };
}

function outputOf(answer: Answer | undefined): Uint8Array {
  const outcome = outcomeOf(answer);
  if ('error' in outcome) {
    throw outcome.error;
  }
  return outcome.output;
}

/**
 * Returns the sessions whose stored commands are sent, in that order. New commands go to the last
 * one. The first of two only holds what earlier releases stored, under other options.
 */
async function sessionsOf(user: SigningKey, isShared: boolean): Promise<Session[]> {
  const name = `session/${toHex(user.publicKey)}`;
  const own: Session = { key: user, author: null, isShared };
  if (isShared) {
    // R13: the requests of different sessions always differ.
    return [own, { key: await sessionKey(name), author: user }];
  }
  const key = await storedSessionKey(name);
  return key === null ? [own] : [{ key, author: user }, own];
}

/** Like `connect`, for an application that encodes its own commands and queries. */
export async function connectBytes(options: ConnectBytesOptions): Promise<ByteClient> {
  const { cluster, gateways, userKey, checkMs = CHECK_MS } = options;
  if (!/^[0-9a-f]{64}$/.test(cluster)) {
    throw new TypeError('cluster must be the 64 hexadecimal digits from the line `cluster` in committee.toml');
  } else if ('secretKey' in options) {
    // Ignoring the option would silently make the caller a new user.
    throw new TypeError('there is no option secretKey. Pass the same key as userKey');
  } else if (userKey !== undefined && !(userKey instanceof Uint8Array && userKey.length === 32)) {
    throw new TypeError('userKey must be a Uint8Array of 32 random bytes');
  } else if (!(checkMs >= 2_000 && checkMs <= 3_600_000)) {
    throw new RangeError('checkMs must be between 2,000 and 3,600,000');
  }
  const origins = await originsOf(gateways);
  // One more request leaves room for a query.
  const replicas = new Replicas(origins, undefined, MAX_SUBMITS + 1);
  const membership = await Membership.open(replicas, cluster, gateways === undefined);
  const key = userKey === undefined ? await browserKey(membership) : keyFromSecret(userKey);
  const sessions = await sessionsOf(key, userKey !== undefined);
  const core = new CoreClient({ key, trust: membership.trust, onLie: () => void membership.refresh() });
  const streamName = ['outvote.watches/2', cluster, toHex(key.publicKey), ...(gateways ?? [])].join(' ');
  return new Connection(core, membership, sessions, streamName, checkMs).resume();
}

class Connection implements ByteClient {
  readonly publicKey: string;
  readonly isKeyPersistent: boolean;
  readonly #status: StatusTracker;
  readonly #core: CoreClient;
  readonly #membership: Membership;
  readonly #caller: Caller;
  readonly #commands: Commands;
  /** The last is `#commands`. */
  readonly #sessions: Commands[];
  readonly #watches: Watches;
  /** The open calls and watches. `AbortSignal.any` would do, but older browsers lack it. */
  readonly #calls = new Set<AbortController>();

  #needsPersistence: boolean;

  constructor(core: CoreClient, membership: Membership, sessions: Session[], streamName: string, checkMs: number) {
    const { key, replicas, closed } = core;
    this.publicKey = toHex(key.publicKey);
    this.isKeyPersistent = key.isKeyPersistent;
    this.#core = core;
    this.#membership = membership;
    this.#needsPersistence = !sessions.some(({ isShared }) => isShared);
    core.setOnline(membership.wasReached);
    this.#status = new StatusTracker(core, () => this.#caller.nextNonce(), checkMs);
    this.#caller = new Caller(core, this.#status);
    const services: Services = { core, replicas, membership, caller: this.#caller, status: this.#status, closed };
    this.#sessions = sessions.map((session) => new Commands(services, session));
    this.#commands = this.#sessions.at(-1) as Commands;
    this.#watches = new Watches(services, streamName, checkMs);
  }

  async resume(): Promise<this> {
    for (const [at, commands] of this.#sessions.entries()) {
      await commands.resume(this.#sessions[at - 1]?.drained);
    }
    return this;
  }

  get status(): Status {
    return this.#core.status;
  }

  onStatus(listener: (status: Status) => void): () => void {
    return this.#status.listen(listener);
  }

  execute(command: Uint8Array, options?: CallOptions): Promise<Uint8Array> {
    return this.#call(options, async ({ signal }) => {
      const payload = checked('command', command);
      // Some browsers ask the user for this, so it waits until the key is worth keeping.
      if (this.#needsPersistence) {
        this.#needsPersistence = false;
        void globalThis.navigator?.storage?.persist?.().catch(() => false);
      }
      return outputOf((await this.#commands.execute(payload, signal))?.answer);
    });
  }

  pending(): Pending<ByteValues>[] {
    return this.#sessions.flatMap((commands) => commands.pending()).map(({ id, payload }) => ({ id, command: payload.slice() }));
  }

  onSettled(listener: (settled: Settled<ByteValues>) => void): () => void {
    const removers = this.#sessions.map((commands) =>
      commands.onSettled(({ id, payload, result }) => listener({ id, command: payload, ...outcomeOf(result?.answer) })),
    );
    return () => removers.forEach((remove) => remove());
  }

  queryStale(query: Uint8Array, options?: CallOptions): Promise<Uint8Array> {
    return this.#query(query, options, false);
  }

  queryLatest(query: Uint8Array, options?: CallOptions): Promise<Uint8Array> {
    return this.#query(query, options, true);
  }

  #query(query: Uint8Array, options: CallOptions | undefined, isLatest: boolean): Promise<Uint8Array> {
    return this.#call(options, async (call) => {
      const bytes = checked('query', query);
      const giveUp = () => call.abort(new UnreachableError('no gateway returned a verified response within 30 seconds'));
      const timer = options?.signal === undefined ? setTimeout(giveUp, QUERY_TIMEOUT_MS) : undefined;
      try {
        for (let attempt = 0; ; attempt += 1) {
          const verified = await abortable(
            this.#caller.ask(bytes, { isLatest }).catch(() => null),
            call.signal,
          );
          if (verified !== null) {
            return outputOf(verified.answer);
          }
          await retryPause(attempt, call.signal);
        }
      } finally {
        clearTimeout(timer);
      }
    });
  }

  watch(
    query: Uint8Array,
    onResponse: (response: Uint8Array) => void,
    onError: (error: Error) => void = console.error,
  ): () => void {
    this.#core.closed.throwIfAborted();
    const call = new AbortController();
    const show = (answer: Answer) => {
      const outcome = outcomeOf(answer);
      return 'error' in outcome ? onError(outcome.error) : onResponse(outcome.output);
    };
    this.#watches.add(checked('watch', query), show, call.signal);
    this.#calls.add(call);
    return () => (this.#calls.delete(call), call.abort());
  }

  uploadBlob(id: string, data: Blob, access: Uint8Array, options?: CallOptions): Promise<Uint8Array> {
    return this.#call(options, async ({ signal }) => {
      // Approvals count only if the current committee signed them.
      void this.#membership.refresh();
      return upload(this.#blobClient(id, access), this.#membership.committee, id, data, signal);
    });
  }

  downloadBlob(id: string, access: Uint8Array, options?: CallOptions): Promise<Uint8Array<ArrayBuffer>> {
    return this.#call(options, ({ signal }) => download(this.#blobClient(id, access), id, signal));
  }

  close(): void {
    const reason = new Error('the client is closed');
    // The watches end first, because they still have to notify the other tabs.
    [...this.#calls].forEach((call) => call.abort(reason));
    this.#core.close();
  }

  /** Runs `work` with a controller that aborts when the caller's signal does, or on `close`. */
  async #call<T>({ signal }: CallOptions = {}, work: (call: AbortController) => Promise<T>): Promise<T> {
    this.#core.closed.throwIfAborted();
    signal?.throwIfAborted();
    const call = new AbortController();
    const abort = () => call.abort(signal?.reason);
    signal?.addEventListener('abort', abort);
    this.#calls.add(call);
    try {
      return await work(call);
    } finally {
      signal?.removeEventListener('abort', abort);
      this.#calls.delete(call);
    }
  }

  #blobClient(id: string, access: Uint8Array): BlobClient {
    if (!/^[0-9a-f]{88}$/.test(id)) {
      throw new TypeError('a blob ID has 88 hexadecimal digits');
    }
    const query = concat(bytesOf(id), checked('query', access));
    return new BlobClient(this.#core.replicas, async (_, origin) => toHex(await this.#caller.sign(origin, Purpose.Blob, query)));
  }
}
