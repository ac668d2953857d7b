/** The part of the client that does not depend on an application's routes for reading. */

import { Listeners } from './browser/listeners.ts';
import { type Freshness, QueryClient } from './client/query-client.ts';
import type { OnLie, Replicas } from './client/replicas.ts';
import type { Describe } from './client/submit.ts';
import type { Trust } from './committee/trust.ts';
import type { SenderOptions } from './sending/options.ts';
import { Sender } from './sending/sender.ts';
import type { Submission } from './sending/submission.ts';
import type { SigningKey } from './storage/keys.ts';
import type { Committee } from './verify/committee.ts';

/** `offline` means that no gateway had a verified response at the latest attempt. */
export type Status = 'online' | 'offline' | 'closed';

export type CoreOptions = {
  key: SigningKey;
  trust: Trust;
  /** Called for each invalid response, which a membership change may also cause. */
  onLie?: OnLie;
  describe?: Describe;
};

export class CoreClient {
  readonly key: SigningKey;
  readonly trust: Trust;
  readonly replicas: Replicas;
  /** The current committee. This object reflects membership changes as they happen. */
  readonly committee: Committee;
  readonly onLie: OnLie;
  readonly describe: Describe | undefined;
  readonly #closing = new AbortController();
  /** Aborts when the client is closed. */
  readonly closed = this.#closing.signal;
  readonly #listeners = new Listeners<Status>();
  #status: Status = 'offline';

  constructor({ key, trust, onLie = () => void trust.refresh(), describe }: CoreOptions) {
    this.key = key;
    this.trust = trust;
    this.replicas = trust.replicas;
    this.committee = trust.committee;
    this.onLie = onLie;
    this.describe = describe;
  }

  get status(): Status {
    return this.#status;
  }

  /** Reports each change, until you call the returned function. */
  onStatus(listener: (status: Status) => void): () => void {
    return this.#listeners.add(listener);
  }

  /** Tells the client whether the application's reads succeed. */
  setOnline(isOnline: boolean): void {
    this.#setStatus(isOnline ? 'online' : 'offline');
  }

  /** Opens a key's outbox. Call `resume` on the result before you send anything. */
  openSender<S extends Submission>(options: SenderOptions<S>): Sender<S> {
    return new Sender(this, options);
  }

  /** Returns a reader that accepts only responses which `f + 1` members have signed. */
  openQueries(freshness: Freshness): QueryClient {
    return new QueryClient(this.replicas, this.committee, freshness, this.onLie, this.describe);
  }

  /** Stops the senders. Their commands stay in the outbox for the next client. */
  close(): void {
    this.#setStatus('closed');
    this.#closing.abort(new Error('the client is closed'));
  }

  #setStatus(status: Status): void {
    if (status !== this.#status && this.#status !== 'closed') {
      this.#status = status;
      this.#listeners.emit(status);
    }
  }
}
