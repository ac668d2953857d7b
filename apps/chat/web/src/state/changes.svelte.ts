/**
 * The pending membership changes, shown to users who run a replica. The signatures on changes and
 * approvals are verified. New approvals are requested from the replica that serves the web app.
 */

import { readOfflineSince, signChangeRequest, type MembershipChangeRequest } from '../lib/committee/membership-request.ts';
import { baseUrl } from 'outvote-client/browser';
import { HttpError } from 'outvote-client/core';
import { count, field, type Json, textIn } from 'outvote-client/encoding';
import { changesIn, delayOf, type PendingChange } from '../lib/committee/pending-changes.ts';
import type { Chat } from './chat.svelte.ts';
import { view } from './view.svelte.ts';

/** The web app's own wording for the error codes of `/api/v1/members`. */
const REFUSALS = new Map([
  ['no-member', 'It is not one of the machines that run this chat.'],
  ['not-the-owner', 'Only this machine’s owner, who joined with its owner link, can approve changes for it.'],
  ['bad-signature', 'The machines may have changed. Reload this page and try again.'],
  ['outdated', 'Check that the clocks of this device and of the machine are right, then reload this page.'],
  [
    'change-refused',
    'The change may have expired, or the new machine’s keys were used before. ' +
      'Run the same change with “outvote committee” on the machine to see the reason.',
  ],
]);

/** Returns a message for the user that explains why their replica did not sign. */
export function signingErrorText(error: unknown): string {
  const advice = error instanceof HttpError ? REFUSALS.get(error.code) : undefined;
  return `Your machine did not approve the change. ${advice ?? 'Check that it is running, and try again.'}`;
}

/** The polling interval while the user is viewing the replicas. */
const POLL_MS = 1_000;
/** Otherwise only one in this many turns polls, and fewer still in a quiet tab with a change. */
const TURNS = 5;
const QUIET_TURNS = 30;
const TIMEOUT_MS = 5_000;

const known = new WeakMap<Chat, Changes>();

export function changesOf(chat: Chat): Changes {
  const changes = known.get(chat) ?? new Changes(chat);
  known.set(chat, changes);
  return changes;
}

class Changes {
  readonly #chat: Chat;
  #reported = $state.raw({ epoch: -1, open: [] as PendingChange[], status: null as Json });
  #isLooking = false;

  constructor(chat: Chat) {
    this.#chat = chat;
    let turn = 0;
    setInterval(() => {
      const isWatched = view.isAskingMachines || ['machines', 'change', 'replace'].includes(view.dialog?.kind ?? '');
      if (chat.isQuiet && !isWatched && this.open.length === 0) {
        // No event announces a proposal. But approving one takes input, which ends the quiet, and
        // the next turn then polls.
        turn = 0;
        return;
      }
      const isDue = turn++ % (chat.isQuiet ? QUIET_TURNS : TURNS) === 0 || isWatched;
      if (isDue && document.visibilityState === 'visible' && this.isHost) {
        void this.#poll();
      }
    }, POLL_MS);
  }

  /** True if the user joined through the owner's link of the replica that serves the web app. */
  get isOwner(): boolean {
    const { encryption, cluster, me } = this.#chat;
    return encryption.hosts.ownerOf(cluster.me)?.key === me;
  }

  get isHost(): boolean {
    return !this.#chat.committee.demo && (this.isOwner || this.#chat.ownMachine !== null);
  }

  /**
   * True if the loaded changes are from the current epoch. Replica IDs from another epoch may refer
   * to other replicas.
   */
  get #isPresent(): boolean {
    return BigInt(this.#reported.epoch) === this.#chat.committee.epoch;
  }

  get open(): PendingChange[] {
    return this.#isPresent ? this.#reported.open : [];
  }

  /** A change that still needs approvals and that the serving replica has not approved. */
  get asked(): PendingChange | undefined {
    const { committee, cluster } = this.#chat;
    return this.open.find(({ approvedBy }) => approvedBy.length < committee.quorum && !approvedBy.includes(cluster.me));
  }

  /** Why a change that has enough approvals is still waiting, or `''` if it lacks approvals. */
  delayOf(change: PendingChange): string {
    return change.approvedBy.length < this.#chat.committee.quorum ? '' : delayOf(change, this.#reported.status);
  }

  /** This time is unsigned, so it is only taken from the visitor's own machine. */
  offlineSinceUs(id: number): number | null {
    const { cluster, ownMachine, committee } = this.#chat;
    const { status } = this.#reported;
    const isOwn = cluster.serving !== null && (this.isOwner || ownMachine === cluster.serving);
    return isOwn && count(field(status, 'epoch')) === Number(committee.epoch) ? (readOfflineSince(status)[id] ?? null) : null;
  }

  async #poll(): Promise<void> {
    if (!this.#isLooking) {
      this.#isLooking = true;
      const committee = { ...this.#chat.committee };
      const own = { id: this.#chat.cluster.me, url: baseUrl() };
      const get = (path: string) => this.#chat.replicas.getFrom(own, path).catch(() => null);
      try {
        const [changes, status] = await Promise.all([get('/api/v1/changes'), get('/status')]);
        this.#reported = { epoch: Number(committee.epoch), open: await changesIn(changes, committee), status };
      } finally {
        this.#isLooking = false;
      }
    }
  }

  /**
   * Asks the user's replica to sign a proposal or an approval. Returns the change's ID, or throws
   * on failure.
   */
  async request(wanted: MembershipChangeRequest): Promise<string> {
    const { controls, cluster, committee, key, source } = this.#chat;
    const signed = await signChangeRequest(wanted, key, { ...committee }, cluster.me);
    const body = { ...signed, question: await source.ownRooms() };
    const answer = await controls.post({ id: cluster.me, url: baseUrl() }, '/api/v1/members', body, TIMEOUT_MS);
    void this.#poll();
    return textIn(field(answer, 'change'));
  }
}
