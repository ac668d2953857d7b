/** Sends the chat's operations through the client's outbox. */

import type { CoreClient, Sender, SenderOptions, Signer } from 'outvote-client/core';
import { toHex } from 'outvote-client/encoding';
import { isPart } from '../lib/chat/invitation.ts';
import { encodeOperation, type Operation } from '../lib/chat/operations.ts';
import { signedNonce } from '../lib/client/nonces.ts';
import type { Cluster } from './cluster.svelte.ts';
import { OutgoingRequest } from './outgoing-request.ts';

/** These pauses are long, because the event stream causes a retry as soon as one can succeed. */
const RETRY_MS = [3_000, 6_000, 12_000, 30_000, 60_000] as const;

type Options = Pick<SenderOptions<OutgoingRequest>, 'key' | 'queue' | 'previousCluster' | 'onAgreed'>;

export class ChatSender {
  readonly #sender: Sender<OutgoingRequest>;

  constructor(client: CoreClient, cluster: Pick<Cluster, 'currentBlock'>, options: Options) {
    const session = toHex((options.key ?? client.key).publicKey);
    this.#sender = client.openSender({
      ...options,
      retryMs: RETRY_MS,
      nextNonce: async () => signedNonce(client.replicas, client.committee, session, await cluster.currentBlock()),
      restore: (payload) => new OutgoingRequest(payload),
      // The failures of other operations are reported by their callers.
      keepsFailure: ({ room }) => room !== null,
    });
  }

  /** The requests that are not committed yet. Failed posts stay until they are dismissed. */
  get waiting(): readonly OutgoingRequest[] {
    return this.#sender.waiting;
  }

  /**
   * Signs and submits an operation until its outcome is proven. For a post, `after` is the index of
   * the room's newest displayed entry. If `author` is given, that key also signs the operation.
   */
  send(operation: Operation, after: number | null = null, author: Signer | null = null): OutgoingRequest {
    const request = new OutgoingRequest(encodeOperation(operation), after);
    return isPart('room' in operation ? operation.room : 'name' in operation ? operation.name : '')
      ? this.#sender.refuse(request, 'this looks like part of an invitation link. Enter a name instead')
      : this.#sender.send(request, author);
  }

  resume(): Promise<void> {
    return this.#sender.resume();
  }

  retryNow(): void {
    this.#sender.retryNow();
  }

  dismiss(request: OutgoingRequest): void {
    this.#sender.dismiss(request);
  }
}
