/** Manages a private room's invitation links: the one being displayed, and those in use. */

import { bytesOf, fromHex, toHex } from 'outvote-client/encoding';
import { ticketOf, withReplicas, withTitle, writeInvitation } from '../lib/chat/invitation.ts';
import type { IssuedInvitation } from '../lib/chat/issued-invitations.ts';
import { clusterNowMs } from '../lib/status/cluster-clock.ts';
import { linkAddress, replicaAddresses } from '../lib/chat/link-address.ts';
import { type OwnLink, OwnLinks } from '../lib/chat/own-links.ts';
import { submitOperation } from './actions.ts';
import type { Chat } from './chat.svelte.ts';
import { createLink } from './encryption/inviting.ts';

const HOUR_MS = 3_600_000;

export type Terms = { uses: number; untilUs: number; label: string; hasHistory: boolean };
type Shown = Terms & OwnLink & { url: string };

/** The next full hour after this many days, by the replicas' clocks, in microseconds. */
export function inDays(days: number): number {
  return Math.ceil(clusterNowMs() / HOUR_MS + 24 * days) * HOUR_MS * 1_000;
}

export const usualTerms = (): Terms => ({ uses: 5, untilUs: inDays(7), label: '', hasHistory: false });

/**
 * Links that this tab recently created, or withdrew (`made` is `null`). A lagging replica may not
 * reflect these changes yet.
 */
const recent = new Map<string, { room: string; made: IssuedInvitation | null }>();

export class Links {
  readonly #room: string;
  readonly #chat: Chat;
  readonly #own: OwnLinks;
  #all = $state.raw<readonly IssuedInvitation[]>([]);
  shown = $state.raw<Shown | null>(null);
  errorText = $state('');
  /**
   * Resolves when `begin` has finished. Until then, the default link could still replace one that
   * the user configured.
   */
  #started: Promise<unknown> = Promise.resolve();

  constructor(room: string, chat: Chat) {
    this.#room = room;
    this.#chat = chat;
    this.#own = new OwnLinks(toHex(chat.committee.cluster));
  }

  /** The links that may have been given to somebody, newest last. */
  get inUse(): IssuedInvitation[] {
    const { shown } = this;
    return this.#all.filter((one) => one.key !== shown?.key || shown.isGiven || one.guests.length > 0).reverse();
  }

  async refresh(): Promise<void> {
    const listed = await this.#chat.source.invitations(this.#room).catch(() => this.#all);
    const made = [...recent.values()].flatMap((one) => (one.room === this.#room ? (one.made ?? []) : [])).reverse();
    const missing = made.filter(({ key }) => listed.every((one) => one.key !== key));
    made.filter((one) => !missing.includes(one)).forEach(({ key }) => recent.delete(key));
    const labelled = listed.map((one) => ({ ...one, label: one.label || (this.#own.find(one.key)?.label ?? '') }));
    this.#all = [...missing, ...labelled].filter((one) => (one.isOpen || one.isUsedUp) && recent.get(one.key)?.made !== null);
  }

  /** Returns true if somebody else may have a link that still works. */
  async isOpen(): Promise<boolean> {
    await this.refresh();
    return this.#all.some(({ key, isOpen, guests }) => isOpen && (guests.length > 0 || this.#own.find(key)?.isGiven !== false));
  }

  /**
   * Shows the newest working link that this browser created, or creates one. Labelled links are
   * skipped, because they have a specific purpose.
   */
  begin(): Promise<void> {
    const started = this.#showOrMake();
    this.#started = started.catch(() => undefined);
    return started;
  }

  async #showOrMake(): Promise<void> {
    await this.refresh();
    const latest = this.#all.find((one) => one.isOpen && one.label === '' && this.#own.find(one.key) !== undefined);
    const own = this.#own.find(latest?.key ?? '');
    if (latest === undefined || own === undefined) {
      await this.#make(usualTerms());
    } else {
      this.#show(own, { ...latest, hasHistory: own.hasHistory ?? false });
    }
  }

  /** Creates a link and shows it. The previously shown link is revoked if it was never shared. */
  async make(terms: Terms): Promise<void> {
    await this.#started;
    await this.#make(terms);
  }

  async #make(terms: Terms): Promise<void> {
    const seed = crypto.getRandomValues(new Uint8Array(32));
    const { publicKey } = ticketOf(seed);
    const { label, hasHistory } = terms;
    const own = { key: toHex(publicKey), seed: toHex(seed), isGiven: false, label, hasHistory };
    const before = this.shown;
    this.#own.keep(own);
    this.errorText = await createLink(this.#chat, this.#room, { key: publicKey, ...terms });
    if (this.errorText !== '') {
      return;
    }
    recent.set(own.key, {
      room: this.#room,
      made: { ...terms, key: own.key, by: this.#chat.me, isOpen: true, isUsedUp: false, guests: [] },
    });
    this.#show(own, terms);
    // Check the storage too, because another tab may have shared the link.
    const isGiven = (link: OwnLink) => link.isGiven || this.#own.find(link.key)?.isGiven === true;
    const isUsed = ({ key }: OwnLink) => this.#all.some((one) => one.key === key && one.guests.length > 0);
    const useless = before === null || isGiven(before) || isUsed(before) ? '' : before.key;
    if (useless !== '') {
      await this.#revoke(useless);
    }
    await this.refresh();
  }

  async #revoke(key: string): Promise<void> {
    this.errorText = await submitOperation(this.#chat, { kind: 'revoke', key: fromHex(key) ?? new Uint8Array() });
    if (this.errorText === '') {
      recent.set(key, { room: this.#room, made: null });
    }
  }

  #show(own: OwnLink, { uses, untilUs, label, hasHistory }: Terms): void {
    const { committee, description, me, encryption, rooms } = this.#chat;
    const seed = fromHex(own.seed) ?? new Uint8Array();
    const secret = writeInvitation({ cluster: committee.cluster, seed, inviter: bytesOf(me) });
    const title = encryption.isRoomEncrypted(this.#room) ? (rooms.appearances.of(this.#room)?.title ?? '') : '';
    const url = `${linkAddress(description)}/#${withReplicas(withTitle(secret, title), replicaAddresses(description), committee)}`;
    this.shown = { ...own, url, uses, untilUs, label, hasHistory };
  }

  /** Marks the displayed link as shared, because it was copied or shown for scanning. */
  give(): void {
    const { shown } = this;
    if (shown !== null && !shown.isGiven) {
      const { key, seed, label, hasHistory } = shown;
      this.#own.keep({ key, seed, isGiven: true, label, hasHistory });
      this.shown = { ...shown, isGiven: true };
      void this.refresh();
    }
  }

  async withdraw(key: string): Promise<void> {
    await this.#revoke(key);
    if (this.errorText === '' && key === this.shown?.key) {
      this.shown = null;
      await this.begin();
    } else {
      await this.refresh();
    }
  }
}
