/**
 * Somebody comes by an invitation link. Its secret stands in the address until it has served, so
 * that the page can be loaded anew meanwhile.
 */

import { toHex } from '../lib/bytes.ts';
import { claimsOf, isInvitation, readInvitation, type Secret, ticketOf } from '../lib/chat/invitation.ts';
import type { Look } from '../lib/chat/rooms.ts';
import { whyOver } from '../lib/chat/issued-invitations.ts';
import { keeps } from '../lib/handover.ts';
import { keep, readKept } from '../lib/kept.ts';
import { sentence } from '../lib/words.ts';
import type { Chat } from './chat.svelte.ts';
import type { Sending, SendingState } from './sending.svelte.ts';

/** A sealed room may get its next key while somebody comes: so often they try again. */
const MOST_TRIES = 5;

export class Arrival {
  invitation = $state.raw<Secret | null>(null);
  /** The key of who invites, and the room; `''` before they are proven. */
  inviter = $state('');
  room = $state('');
  look = $state.raw<Look | undefined>();
  /** Whether only the room's people can read there. */
  isSealed = $state(false);
  /** Whether it is a machine's link for its owner. */
  isSeat = $state(false);
  /** The request to go in, once it is on its way. */
  sending = $state.raw<Sending | null>(null);
  #claims = { inviter: '', title: '' };
  /** Whether somebody who has a name is asked before they go in. */
  isAsking = $state(false);
  /** Why a link lets nobody in. */
  trouble = $state('');

  /** Whether a link has let the visitor in, and the rooms are on their way. */
  get isEntering(): boolean {
    return this.sending?.state.kind === 'agreed';
  }

  /** Says whether the address is an invitation to this chat. */
  read(cluster: Uint8Array): boolean {
    const text = location.hash.slice(1);
    if (!isInvitation(text, cluster)) {
      return false;
    }
    [this.invitation, this.inviter, this.room] = [readInvitation(text), '', ''];
    [this.isAsking, this.trouble, this.isSealed, this.isSeat, this.#claims] = [false, '', false, false, claimsOf(text)];
    if (this.invitation === null) {
      this.end('This invitation is not whole: ask whoever sent it for the whole link.');
    }
    return this.invitation !== null;
  }

  /** It has served, or serves nobody: then this is why. */
  end(trouble = ''): void {
    [this.invitation, this.isAsking, this.trouble] = [null, false, trouble];
    history.replaceState(history.state, '', location.pathname + location.search);
  }

  /**
   * Learns who invites, and where. Ends an invitation that is for another chat, or that lets nobody
   * in.
   */
  async check({ description, source, people, rooms, sealed }: Chat, isNew: boolean): Promise<void> {
    const { invitation } = this;
    if (invitation === null) {
      return;
    }
    const isForHere = await keeps(description, invitation.cluster);
    if (!isForHere && this.invitation === invitation) {
      this.end('This invitation is for another chat than the one at this address: ask whoever sent it for a new one.');
    }
    if (this.invitation !== invitation) {
      return;
    }
    const ticket = ticketOf(invitation.seed);
    source.guest = isNew ? ticket : null;
    const { state, room, by } = await source.invitation(ticket).catch(() => ({ state: '', room: '', by: null }));
    const looks = room === '' ? null : await source.titles([room], ticket).catch(() => null);
    // A name may have been taken with it meanwhile.
    if (this.invitation !== invitation) {
      return;
    }
    const why = whyOver(state);
    if (isNew && why !== '') {
      this.end(why);
    }
    const { title } = this.#claims;
    // No replica knows the title of a sealed room.
    this.isSealed = title !== '' && (await sealed.sealFor(ticket, room).catch(() => undefined)) !== undefined;
    if (this.invitation !== invitation) {
      return;
    }
    this.look = this.isSealed ? { title, sign: '', hue: null } : looks?.get(room);
    [this.room, this.inviter, this.isSeat] = [room, by?.key ?? '', room !== '' && by === null];
    if (by !== null) {
      people.hear(by.key, by.name);
    }
    // Who is in the room already is led there, also by a link that is over.
    this.isAsking = !isNew && why === '' && (this.isSeat || (rooms.info(room)?.role ?? null) === null);
  }

  /** Goes in, under this name if the visitor has none yet. A machine's link leads into no room. */
  async redeem(chat: Chat, invitation: Secret, name: string): Promise<{ end: SendingState; room: string | null }> {
    const ticket = ticketOf(invitation.seed);
    let room: string | null;
    let end: SendingState;
    try {
      // The answer names no room.
      const opens = await chat.source.invitation(ticket);
      // A link that is over names none either, and still leads there whoever came by it.
      const place = `outvote.came-by.${toHex(chat.committee.cluster)}.${toHex(ticket.publicKey)}`;
      room = opens.by === null ? (readKept(place) as string | null) : opens.room;
      keep(place, room);
      const link = { ...this.#claims, maker: opens.by?.key ?? '' };
      let tries = 0;
      do {
        const sealed = await chat.sealed.redeeming(ticket, room ?? '', link);
        const salt = toHex(chat.isShut ? crypto.getRandomValues(new Uint8Array(32)) : new Uint8Array(32));
        this.sending = chat.sender.send({ kind: 'redeem-ticket', name, salt, ...sealed }, null, ticket);
        end = await this.sending.end;
        tries += 1;
      } while (end.kind === 'rejected' && end.code === 'roster-changed' && tries < MOST_TRIES);
    } catch (error) {
      // The link is as good as before.
      return { end: { kind: 'unsent', why: error instanceof Error ? error.message : String(error) }, room: null };
    }
    const why = end.kind === 'rejected' ? end.reason : end.kind === 'unsent' ? end.why : '';
    // Another name may do.
    const isAboutName = end.kind === 'rejected' && ['name-taken', 'bad-name'].includes(end.code);
    if (!isAboutName) {
      this.end(sentence(why));
    }
    return { end, room: end.kind === 'agreed' ? room : null };
  }
}
