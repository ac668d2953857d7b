/**
 * Combines the requests that go to one gateway at the same moment. Each would otherwise wait for
 * consensus on a connection of its own, and a browser opens only six to one server.
 */

import { Limiter, pause } from '../blobs/waiting.ts';
import { HEDGE_MS, type Origin, type Replicas, UnreachableError } from '../client/replicas.ts';
import type { Transport } from '../client/submit.ts';
import { field, type Json } from '../encoding/json.ts';
import { deliveryOf } from '../sending/delivery.ts';
import type { Submission } from '../sending/submission.ts';
import { listIn } from '../verify/attestation.ts';

/** E5: a batch must be well within the 64 requests that replicas remember for each key. */
export const BATCH = 32;
/** This leaves one of a browser's connections for the stream, and one for queries. */
export const MAX_SUBMITS = 4;
/** The receipts repeat the commands, and must fit into one response. */
const BATCH_BYTES = 128 * 1024;
/** How much longer a gateway may take for each further request of a batch. */
const HEDGE_PER_REQUEST_MS = 20;

type Batch = { requests: unknown[]; bytes: number; results: Promise<Json[]> };

export class Batches {
  readonly #replicas: Replicas;
  readonly #limiters = new Map<Origin, Limiter>();
  /** The batches that still accept requests. */
  readonly #open = new Map<Origin, Batch>();

  constructor(replicas: Replicas) {
    this.#replicas = replicas;
  }

  /** Returns the transport for one attempt to send one of `count` waiting commands. */
  transportOf(submission: Submission, count: number, isOldest: boolean): Transport {
    const { askedAtMs } = deliveryOf(submission);
    const { payload } = submission;
    const post: Transport['post'] = (origin, ...rest) => {
      // E3: the later requests may hold every slot while they wait for this one.
      if (isOldest) {
        return this.#replicas.post(origin, ...rest);
      }
      const limiter = this.#limiters.get(origin) ?? new Limiter(MAX_SUBMITS);
      this.#limiters.set(origin, limiter);
      return limiter.run(() =>
        deliveryOf(submission).askedAtMs === askedAtMs
          ? this.#replicas.post(origin, ...rest)
          : Promise.reject(new UnreachableError('the attempt ended before a connection was free')),
      );
    };
    return {
      order: () => this.#replicas.order(),
      hedgeMs: HEDGE_MS + HEDGE_PER_REQUEST_MS * (Math.min(count, BATCH) - 1),
      post: async (origin, path, body, timeoutMs) => {
        const postAll = (requests: unknown[]) => post(origin, '/api/v1/submit-batch', { requests }, timeoutMs);
        const result = count > 1 ? await this.#join(origin, body, payload.length, postAll) : undefined;
        // A gateway that is too busy for a batch may still accept a single request.
        return result === undefined || field(result, 'outcome') === undefined ? post(origin, path, body, timeoutMs) : result;
      },
    };
  }

  /** Returns the request's part of the response, or `undefined` if it has to be sent alone. */
  async #join(origin: Origin, body: unknown, bytes: number, postAll: (requests: unknown[]) => Promise<Json>) {
    let batch = this.#open.get(origin);
    if (batch === undefined || batch.requests.length === BATCH || batch.bytes + bytes > BATCH_BYTES) {
      const requests: unknown[] = [];
      const results = pause(0).then(async () => {
        this.#open.delete(origin);
        return requests.length > 1 ? listIn(field(await postAll(requests).catch(() => null), 'results'), BATCH) : [];
      });
      this.#open.set(origin, (batch = { requests, bytes: 0, results }));
    }
    batch.bytes += bytes;
    const at = batch.requests.push(body) - 1;
    return (await batch.results)[at];
  }
}
