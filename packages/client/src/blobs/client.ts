/** The HTTP client for the replicas' blob routes. It trusts nothing that a replica sends. */

import { Writer } from '../encoding/borsh.ts';
import { areEqual, concat, fromHex } from '../encoding/bytes.ts';
import { type Fetch, HttpError, type Origin, Replicas, UnreachableError } from '../client/replicas.ts';
import { BLOB_CHUNK_BYTES, chunkDigest, decodeManifest, type Manifest, MAX_MANIFEST_BYTES } from './manifest.ts';
import { Limiter, pause } from './waiting.ts';

export const TIMING = {
  /** How long a replica may send nothing while a response is due. */
  silenceMs: 20_000,
  /** The limit for one download. It allows four concurrent chunks at 64 kbit/s. */
  getMs: 150_000,
  putMs: 60_000,
  /** The shortest delay before a slow download is also requested from another replica. */
  hedgeMs: 2_000,
  /** The pause before a download that failed at every replica is tried again. */
  retryMs: 2_000,
  /** How long a replica has to collect the approvals after it has received the last chunk. */
  approvalsMs: 60_000,
  /** The pauses between status requests to that replica, and to the others. */
  pollMs: 200,
  pollOthersMs: 3_000,
};
const MAX_STATUS_BYTES = 64 * 1024;
/** Browsers allow six connections to one replica, and messages need some of them. */
const MAX_DOWNLOADS = 2;
const DOWNLOAD_ROUNDS = 3;

/** A replica's unverified report about a blob. */
export type BlobStatus = { hasManifest: boolean; missing: ReadonlySet<unknown>; approvals: Uint8Array[] };

/** Orders the replicas by their last failed transfer, so that a bad one stays last. */
class TransferOrder extends Replicas {
  readonly #chat: Replicas;
  #failed: string[] = [];

  constructor(chat: Replicas) {
    super(chat.origins);
    this.#chat = chat;
  }

  override order(): Origin[] {
    return this.#chat.order().sort((a, b) => this.#failed.indexOf(a.url) - this.#failed.indexOf(b.url));
  }

  override mark({ url }: Origin, isGood: boolean): void {
    this.#failed = [...this.#failed.filter((other) => other !== url), ...(isGood ? [] : [url])];
  }
}

type Request = { id: string; part: string | number; limit: number; body?: Uint8Array; signal: AbortSignal | undefined };

export class BlobClient {
  readonly replicas: Replicas;
  readonly timing: typeof TIMING;
  readonly #access: (id: string, origin: Origin) => Promise<string>;
  readonly #fetch: Fetch;
  readonly #downloads = new Limiter(MAX_DOWNLOADS);
  /** How long an honest replica is expected to need for a chunk, on this device's connection. */
  #chunkMs = 0;

  /** `access` returns the signed query for a blob, in hexadecimal. */
  constructor(
    replicas: Replicas,
    access: (id: string, origin: Origin) => Promise<string>,
    timing = TIMING,
    fetching: Fetch = (url, init) => fetch(url, init),
  ) {
    this.replicas = new TransferOrder(replicas);
    this.#access = access;
    this.timing = timing;
    this.#fetch = fetching;
  }

  async put(origin: Origin, id: string, part: 'manifest' | number, body: Uint8Array, signal?: AbortSignal): Promise<void> {
    await this.#request(origin, { id, part, limit: MAX_STATUS_BYTES, body, signal });
  }

  /** Appends bytes to a chunk. All pieces use one URL, because each URL needs a CORS preflight. */
  async putPiece(
    origin: Origin,
    id: string,
    number: number,
    offset: number,
    bytes: Uint8Array,
    signal?: AbortSignal,
  ): Promise<void> {
    const body = concat(new Writer().u32(number).u32(offset).bytes(), bytes);
    await this.#request(origin, { id, part: 'pieces', limit: MAX_STATUS_BYTES, body, signal });
  }

  async status(origin: Origin, id: string, signal?: AbortSignal): Promise<BlobStatus> {
    const bytes = await this.#request(origin, { id, part: 'status', limit: MAX_STATUS_BYTES, signal });
    try {
      const json = JSON.parse(new TextDecoder().decode(bytes)) as {
        has_manifest: unknown;
        missing: unknown[];
        approvals: string[];
      };
      const approvals = json.approvals.flatMap((hex) => (typeof hex === 'string' ? (fromHex(hex) ?? []) : []));
      return { hasManifest: json.has_manifest === true, missing: new Set(json.missing), approvals };
    } catch {
      throw new UnreachableError('the server’s response is unreadable');
    }
  }

  manifest(id: string, signal?: AbortSignal): Promise<Manifest> {
    return this.#download({ id, part: 'manifest', limit: MAX_MANIFEST_BYTES, signal }, async (bytes) =>
      decodeManifest(bytes, id),
    );
  }

  chunk(id: string, { digests }: Manifest, number: number, signal?: AbortSignal): Promise<Uint8Array> {
    return this.#download({ id, part: number, limit: BLOB_CHUNK_BYTES, signal }, async (bytes) =>
      areEqual(await chunkDigest(bytes), digests[number] ?? new Uint8Array()) ? bytes : null,
    );
  }

  async #download<T>(request: Request, verify: (bytes: Uint8Array) => Promise<T | null>): Promise<T> {
    for (let rounds = 0; ;) {
      try {
        return await this.#downloads.run(() => this.#fromAnyReplica(request, verify));
      } catch (error) {
        request.signal?.throwIfAborted();
        const errors: unknown[] = error instanceof AggregateError ? error.errors : [error];
        // A download that the user can cancel waits for as long as the device is offline.
        rounds = request.signal !== undefined && globalThis.navigator?.onLine === false ? 0 : rounds + 1;
        if (errors.every((one) => one instanceof HttpError && [403, 404].includes(one.status))) {
          throw new Error('the file was deleted, or you no longer have access to it', { cause: error });
        } else if (rounds === DOWNLOAD_ROUNDS) {
          throw new UnreachableError('no machine could send the file');
        }
        await pause(this.timing.retryMs, request.signal);
      }
    }
  }

  /**
   * Returns the first valid response. A slow replica races against the next one, which shows
   * whether the replica or this device's connection is slow.
   */
  async #fromAnyReplica<T>(request: Request, verify: (bytes: Uint8Array) => Promise<T | null>): Promise<T> {
    const race = new AbortController();
    const lanes = new Limiter(2);
    const stop = () => race.abort();
    let running = 0;
    const attempt = async (origin: Origin): Promise<T> => {
      const startMs = performance.now();
      running += 1;
      try {
        const bytes = await this.#request(origin, { ...request, signal: race.signal });
        const value = await verify(bytes);
        if (value === null) {
          throw new UnreachableError('the machine sent the wrong bytes');
        }
        if (bytes.length > BLOB_CHUNK_BYTES / 2) {
          // Only a race can raise the expectation, so a replica cannot become slow step by step.
          this.#chunkMs = Math.min(performance.now() - startMs, running > 1 ? Infinity : this.#chunkMs);
        }
        return value;
      } catch (error) {
        if (!race.signal.aborted) {
          this.replicas.mark(origin, false);
        }
        throw error;
      } finally {
        running -= 1;
      }
    };
    request.signal?.throwIfAborted();
    request.signal?.addEventListener('abort', stop);
    try {
      return await this.replicas.first(
        (origin) => lanes.run(() => attempt(origin)),
        Math.max(this.timing.hedgeMs, 2 * this.#chunkMs),
      );
    } finally {
      request.signal?.removeEventListener('abort', stop);
      stop();
    }
  }

  /** Returns the response's body. Throws `HttpError` or `UnreachableError` if the replica fails. */
  async #request(origin: Origin, { id, part, limit, body, signal }: Request): Promise<Uint8Array> {
    const headers = { authorization: `Query ${await this.#access(id, origin)}` };
    signal?.throwIfAborted();
    const { silenceMs, getMs, putMs } = this.timing;
    const controller = new AbortController();
    const stop = () => controller.abort();
    const deadline = setTimeout(stop, body === undefined ? getMs : putMs);
    let silence = setTimeout(stop, body === undefined ? silenceMs : putMs);
    signal?.addEventListener('abort', stop);
    try {
      const upload = body === undefined ? {} : { method: 'PUT', body: body as BodyInit };
      // With `no-store`, Chromium would repeat the CORS preflight before each of these requests.
      const cache = part === 'pieces' || part === 'status' ? 'default' : 'no-store';
      const init = { ...upload, headers, cache, redirect: 'error', signal: controller.signal } as const;
      const response = await this.#fetch(`${origin.url}/api/v1/blobs/${id}/${part}`, init);
      if (!response.ok) {
        throw new HttpError(response.status, '');
      }
      const reader = response.body?.getReader();
      const pieces = [] as Uint8Array[];
      let length = 0;
      for (let piece = await reader?.read(); piece?.done === false; piece = await reader?.read()) {
        if ((length += piece.value.length) > limit) {
          throw new UnreachableError('the server’s response is too long');
        }
        pieces.push(piece.value);
        clearTimeout(silence);
        silence = setTimeout(stop, silenceMs);
      }
      return concat(...pieces);
    } catch (error) {
      stop();
      signal?.throwIfAborted();
      throw error instanceof HttpError ? error : new UnreachableError(`${new URL(origin.url).host} is not responding`);
    } finally {
      [deadline, silence].forEach(clearTimeout);
      signal?.removeEventListener('abort', stop);
    }
  }
}
