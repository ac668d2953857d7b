/**
 * Open changes of the members, as the page's own machine tells of them. That is its word alone, so
 * it is shown only to those who run a machine, and a yes is asked of this very machine.
 */

import { awayIn, changesIn, type OpenChange, signWish, type Wish } from '../lib/changes.ts';
import { home } from '../lib/home.ts';
import { count, field } from '../lib/json.ts';
import type { Chat } from './chat.svelte.ts';
import { view } from './view.svelte.ts';

/** The machine is asked so often while somebody looks, and else at every fifth time. */
const LOOK_MS = 1_000;
const PATIENCE_MS = 5_000;

const known = new WeakMap<Chat, Changes>();

export function changesOf(chat: Chat): Changes {
  const changes = known.get(chat) ?? new Changes(chat);
  known.set(chat, changes);
  return changes;
}

class Changes {
  readonly #chat: Chat;
  #told = $state.raw({ epoch: -1, open: [] as OpenChange[], awayUs: [] as (number | null)[] });
  #isLooking = false;

  constructor(chat: Chat) {
    this.#chat = chat;
    let turn = 0;
    setInterval(() => {
      const isWatched = view.isAskingMachines || ['machines', 'change', 'replace'].includes(view.dialog?.kind ?? '');
      if ((turn++ % 5 === 0 || isWatched) && document.visibilityState === 'visible' && this.isHost) {
        void this.#look();
      }
    }, LOOK_MS);
  }

  /** Whether the visitor is the person whom the link of this page's machine let in. */
  get isOwner(): boolean {
    const { sealed, cluster, me } = this.#chat;
    return sealed.hosts.ownerOf(cluster.me)?.key === me;
  }

  get isHost(): boolean {
    return !this.#chat.committee.demo && (this.isOwner || this.#chat.ownMachine !== null);
  }

  /** Numbers of another epoch may be other machines'. */
  get #isPresent(): boolean {
    return BigInt(this.#told.epoch) === this.#chat.committee.epoch;
  }

  get open(): OpenChange[] {
    return this.#isPresent ? this.#told.open : [];
  }

  /** One that waits for the yes of this page's machine. */
  get asked(): OpenChange | undefined {
    return this.open.find(({ approvedBy, needed }) => approvedBy.length < needed && !approvedBy.includes(this.#chat.cluster.me));
  }

  awaySinceUs(id: number): number | null {
    return this.#isPresent ? (this.#told.awayUs[id] ?? null) : null;
  }

  async #look(): Promise<void> {
    if (!this.#isLooking) {
      this.#isLooking = true;
      const status = await this.#chat.replicas.getFrom({ id: this.#chat.cluster.me, url: home() }, '/status').catch(() => null);
      this.#told = { epoch: count(field(status, 'epoch')) ?? -1, open: changesIn(status), awayUs: awayIn(status) };
      this.#isLooking = false;
    }
  }

  /** Has the own machine sign. Gives the change, or throws why not. */
  async wish(wanted: Wish): Promise<string> {
    const { replicas, cluster, committee, key, source } = this.#chat;
    const signed = await signWish(wanted, key, { ...committee }, cluster.me);
    const body = { ...signed, question: await source.ownRooms() };
    const answer = await replicas.post({ id: cluster.me, url: home() }, '/api/v1/members', body, PATIENCE_MS);
    void this.#look();
    return String(field(answer, 'change'));
  }
}
