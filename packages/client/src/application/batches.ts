/**
 * Spreads a batch over the gateways. Each request waits for consensus on a connection of its own,
 * and without HTTP/2 a browser opens only six connections to one server.
 */

import { Limiter } from '../blobs/waiting.ts';
import { HEDGE_MS, type Origin, type Replicas, UnreachableError } from '../client/replicas.ts';
import type { Transport } from '../client/submit.ts';
import type { Submission } from '../sending/submission.ts';

/** E5: a batch must be well within the 64 requests that replicas remember for each key. */
export const BATCH = 32;
/** This leaves one of a browser's connections for the stream, and one for queries. */
const BROWSER_POSTS = 4;
/** How much longer a gateway may take for each further request of a batch. */
const HEDGE_PER_REQUEST_MS = 50;

const isBrowser = () => 'location' in globalThis;

/** Returns how many requests each gateway gets at once. HTTP/2 is possible only with HTTPS. */
export const requestsAtOnce = (origins: readonly Origin[]) =>
  isBrowser() && origins.some(({ url }) => url.startsWith('http:')) ? BROWSER_POSTS : BATCH;

export class Batches {
  readonly #replicas: Replicas;
  readonly #limiters = new Map<Origin, Limiter>();

  constructor(replicas: Replicas) {
    this.#replicas = replicas;
  }

  /** Returns the transport for one attempt to send one of the `waiting` commands. */
  transportOf(submission: Submission, waiting: readonly Submission[]): Transport {
    const [replicas, { askedAtMs }] = [this.#replicas, submission];
    const usable = replicas.origins.filter((origin) => !replicas.isAvoided(origin));
    const turn = isBrowser() ? Math.floor(waiting.indexOf(submission) / BROWSER_POSTS) % usable.length : 0;
    return {
      order: () => [...new Set([...usable.slice(turn), ...replicas.order()])],
      hedgeMs: HEDGE_MS + HEDGE_PER_REQUEST_MS * (Math.min(waiting.length, BATCH) - 1),
      post: (origin, ...rest) => {
        const limiter = this.#limiters.get(origin) ?? new Limiter(requestsAtOnce(replicas.origins));
        this.#limiters.set(origin, limiter);
        return limiter.run(async () => {
          if (submission.askedAtMs !== askedAtMs) {
            throw new UnreachableError('the attempt ended before a connection was free');
          }
          return replicas.post(origin, ...rest).catch((error: unknown) => {
            if (error instanceof UnreachableError) {
              replicas.mark(origin, false);
            }
            throw error;
          });
        });
      },
    };
  }
}
