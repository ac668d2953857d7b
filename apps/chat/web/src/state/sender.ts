/** Sends the chat's operations through the client's outbox. */

import type { CoreClient, Sender, SenderOptions, Signer } from 'outvote-client/core';
import { toHex } from 'outvote-client/encoding';
import { provenEntry } from '../lib/chat/entries.ts';
import { isPart } from '../lib/chat/invitation.ts';
import { decodeWritten, encodeOperation, type Operation } from '../lib/chat/operations.ts';
import { withdrawalIndex } from '../lib/chat/withdrawal.ts';
import { signedNonce } from '../lib/client/nonces.ts';
import type { Cluster } from './cluster.svelte.ts';
import { OutgoingRequest, type OutgoingState } from './outgoing-request.ts';

/** These pauses are long, because the event stream causes a retry as soon as one can succeed. */
const RETRY_MS = [3_000, 6_000, 12_000, 30_000, 60_000] as const;

/** U6: how often to ask for the receipt of a request whose nonce is already used. */
const RECEIPT_ATTEMPTS = 4;

/** After these rejections the room is no longer listed, so nothing in it could be dismissed. */
const LOST_ROOM = ['not-a-member', 'no-such-room'];

const UPGRADING = 'this chat is upgrading. Try again when its machines have finished';

export type SenderSettings = Pick<
  SenderOptions<OutgoingRequest>,
  'key' | 'queue' | 'previousCluster' | 'onAgreed' | 'handOver' | 'transport'
> & {
  /** Returns the index of a message that the room already shows. */
  indexOf?(request: OutgoingRequest): number | undefined;
  /** Returns true while the chat's rules are too old for this web app's operations. */
  isUpgrading?(): boolean;
  /** Returns the query string with which the replicas reveal this key's nonce. */
  nonceAccess?(): Promise<string>;
};

export class ChatSender {
  readonly #sender: Sender<OutgoingRequest>;
  readonly #options: SenderSettings;
  /** The withdrawn messages whose deletion is in the outbox. */
  readonly #deleted = new WeakSet<OutgoingRequest>();

  constructor(
    client: CoreClient,
    cluster: Pick<Cluster, 'currentBlock'> & Partial<Pick<Cluster, 'shown'>>,
    options: SenderSettings,
  ) {
    const session = toHex((options.key ?? client.key).publicKey);
    const nextNonce = async () => {
      const block = await cluster.currentBlock();
      return signedNonce(client.replicas, client.committee, session, (await options.nonceAccess?.()) ?? '', block);
    };
    const missed = new WeakMap<object, number>();
    this.#options = options;
    this.#sender = client.openSender({
      ...options,
      retryMs: RETRY_MS,
      nextNonce,
      restore: (payload) => new OutgoingRequest(payload),
      keepsFailure: (request, end) => this.#keepsFailure(request, end),
      record: (outcome, request) => this.#deleteIfWithdrawn(outcome, request),
      isLost: async (request) => {
        if (this.waiting.some(({ nonce, isHeld }) => isHeld && nonce === Number(request.nonce))) {
          return false;
        }
        // Without a quorum, one liar can withhold the receipt.
        const isUsed = cluster.shown?.trust.isEnough === true && ((await nextNonce()) ?? 0) > request.nonce;
        const count = (missed.get(request) ?? 0) + Number(isUsed);
        missed.set(request, count);
        return count >= RECEIPT_ATTEMPTS;
      },
    });
  }

  /** The failures of operations other than messages and changes are reported by their callers. */
  #keepsFailure(request: OutgoingRequest, end: OutgoingState): boolean {
    if (end.kind === 'rejected' && end.code === 'poll-exists') {
      return false; // The room shows the same poll from somebody else.
    }
    if (request.change !== null) {
      // The room shows whether a change without a receipt has arrived.
      return end.kind === 'rejected' ? !LOST_ROOM.includes(end.code) : end.kind === 'unsent';
    }
    return request.room !== null && (end.kind === 'lost' ? this.#options.indexOf?.(request) === undefined : !request.isWithdrawn);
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
    // A post waits in the queue instead, which keeps it until the upgrade has ended.
    if (this.#options.isUpgrading?.() === true && decodeWritten(request.payload) === null) {
      return this.#sender.refuse(request, UPGRADING);
    }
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

  /** Removes a request from the display. A post that has no outcome yet is withdrawn. */
  dismiss(request: OutgoingRequest): void {
    if (request.isOpen && decodeWritten(request.payload) !== null) {
      void this.withdraw(request);
    }
    this.#sender.dismiss(request);
  }

  /** U4: cancels a post if it is only on this device, and otherwise withdraws it. */
  async withdraw(request: OutgoingRequest): Promise<void> {
    if (await this.#sender.cancel(request).catch(() => false)) {
      return;
    }
    request.withdraw();
    const { room, signedPayload, isOpen } = request;
    if (isOpen && room !== null && signedPayload !== null) {
      this.send({ kind: 'hide-message', room, index: withdrawalIndex(signedPayload) });
    }
    // The outcome may have been recorded a moment ago.
    await this.#deleteIfWithdrawn(await request.end, request);
  }

  async #deleteIfWithdrawn(end: OutgoingState | null, request: OutgoingRequest): Promise<void> {
    const room = decodeWritten(request.payload)?.room;
    if (room === undefined || !request.isWithdrawn || this.#deleted.has(request)) {
      return;
    }
    // Another tab may have stored the withdrawal, which this tab must now clean up.
    request.withdraw();
    const index = end?.kind === 'agreed' ? provenEntry(end.verdict)?.index : this.#options.indexOf?.(request);
    if (index !== undefined) {
      this.#deleted.add(request);
      const deletion = this.send({ kind: 'hide-message', room, index });
      await deletion.kept;
      // If no nonce is free, the message's own end frees one.
      if (deletion.nonce === null) {
        void request.end.then(() => this.send({ kind: 'hide-message', room, index }));
      }
    }
  }
}
