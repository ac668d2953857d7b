/** Sends read marks to one replica, and lists those that one replica has. */

import { HttpError, type Origin, Replicas } from 'outvote-client/core';
import { field, listIn, textIn } from 'outvote-client/encoding';

const PATH = '/api/v1/marks';
const TIMEOUT_MS = 3_000;
const MAX_MARKS = 1_024;
/** A replica without the route is asked again after this long, in case it was upgraded. */
const UNSUPPORTED_MS = 10 * 60_000;

export class MarkTransport {
  /** A separate client, because submissions that wait for the quorum fill the chat's queue. */
  readonly #replicas: Replicas;
  readonly #order: () => readonly Origin[];
  /** When each replica was found to lack the route, by its URL. */
  readonly #unsupported = new Map<string, number>();

  /** `order` returns the replicas in the order in which to try them. */
  constructor(order: () => readonly Origin[], replicas = new Replicas([])) {
    this.#order = order;
    this.#replicas = replicas;
  }

  /** Returns true if a replica has stored the mark. U31: that replica passes it on. */
  async send(mark: string): Promise<boolean> {
    return (await this.#first((origin) => this.#replicas.post(origin, PATH, { mark }, TIMEOUT_MS))) !== null;
  }

  /** Returns a room's unverified marks, or the user's own in all rooms. `null` is a failure. */
  list(ownRooms: string, room?: string): Promise<string[] | null> {
    const path = `${PATH}?question=${ownRooms}${room === undefined ? '' : `&room=${encodeURIComponent(room)}`}`;
    return this.#first(async (origin) =>
      listIn(field(await this.#replicas.getFrom(origin, path, TIMEOUT_MS), 'marks'), MAX_MARKS).map(textIn),
    );
  }

  async #first<T>(attempt: (origin: Origin) => Promise<T>): Promise<T | null> {
    const hasRoute = ({ url }: Origin) => performance.now() - (this.#unsupported.get(url) ?? -Infinity) >= UNSUPPORTED_MS;
    for (const origin of this.#order().filter(hasRoute)) {
      try {
        return await attempt(origin);
      } catch (error) {
        if (error instanceof HttpError && [404, 405].includes(error.status) && error.code !== 'no-such-room') {
          this.#unsupported.set(origin.url, performance.now());
        }
      }
    }
    return null;
  }
}
