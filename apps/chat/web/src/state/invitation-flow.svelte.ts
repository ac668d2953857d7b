/**
 * Handles a user who opens an invitation link. The link's secret stays in the URL until it has been
 * used, so that the flow survives a reload.
 */

import { toHex } from 'outvote-client/encoding';
import { anchorIn, claimsOf, isInvitation, readInvitation, type Secret, ticketOf } from '../lib/chat/invitation.ts';
import type { Appearance } from '../lib/chat/rooms.ts';
import { invitationError } from '../lib/chat/issued-invitations.ts';
import { keeps } from '../lib/committee/handover.ts';
import { saveSetting, readSetting } from '../lib/storage/settings.ts';
import { sentence } from '../lib/text/english.ts';
import type { Chat } from './chat.svelte.ts';
import type { OutgoingRequest, OutgoingState } from './outgoing-request.ts';

/**
 * The maximum number of attempts to join. An attempt fails if an encrypted room rotates its key at
 * the same time.
 */
const MAX_TRIES = 5;

const ALREADY_MEMBER =
  'You are in this room already, and a link shares earlier messages only with new members. ' +
  'An owner or moderator can share them with you in the room’s details.';

/** Returns true if the user is a member of this encrypted room, but cannot read all of it. */
async function lacksHistory({ rooms, encryption, key }: Chat, room: string): Promise<boolean> {
  const isMember = (rooms.info(room)?.role ?? null) !== null;
  return isMember && ((await encryption.sealFor(key, room))?.firstKey ?? 1) > 1;
}

export class InvitationFlow {
  invitation = $state.raw<Secret | null>(null);
  /** The inviter's key and the room's name. Each is `''` until a verified response provides it. */
  inviter = $state('');
  room = $state('');
  appearance = $state.raw<Appearance | undefined>();
  /** Whether the room is end-to-end encrypted. */
  isRoomEncrypted = $state(false);
  /** Whether this is the link that a replica issued for its owner. */
  isOwnerLink = $state(false);
  /** The request to join, once it has been sent. */
  sending = $state.raw<OutgoingRequest | null>(null);
  #claims = { inviter: '', title: '' };
  /** The digest of the committee that the link names, if it names one. */
  #anchor: Uint8Array | undefined;
  /** Whether an already registered user is being asked to confirm joining. */
  isAsking = $state(false);
  /** The error message if the link cannot be used. */
  errorText = $state('');

  /** True once the invitation has been redeemed, while the rooms are loading. */
  get isEntering(): boolean {
    return this.sending?.state.kind === 'agreed';
  }

  /** Reads an invitation from the URL. Returns true if it contains a complete one. */
  read(cluster: Uint8Array): boolean {
    const text = location.hash.slice(1);
    if (!isInvitation(text, cluster)) {
      return false;
    }
    this.invitation = readInvitation(text);
    this.inviter = '';
    this.room = '';
    this.isAsking = false;
    this.errorText = '';
    this.isRoomEncrypted = false;
    this.isOwnerLink = false;
    this.#claims = claimsOf(text);
    this.#anchor = anchorIn(text)?.digest;
    if (this.invitation === null) {
      this.end('This invitation link is incomplete: ask the sender for the whole link.');
    }
    return this.invitation !== null;
  }

  /**
   * Ends the flow and removes the secret from the URL. `errorText` is the error message, if it
   * failed.
   */
  end(errorText = ''): void {
    this.invitation = null;
    this.isAsking = false;
    this.errorText = errorText;
    history.replaceState(history.state, '', location.pathname + location.search);
  }

  /**
   * Looks up the inviter and the room. Ends the flow if the invitation is for another chat or
   * cannot be used.
   */
  async check({ description, source, people, rooms, encryption }: Chat, isNew: boolean): Promise<void> {
    const { invitation } = this;
    if (invitation === null) {
      return;
    }
    const anchor = this.#anchor;
    const isForHere = await keeps(description, anchor ?? invitation.cluster);
    if (!isForHere && this.invitation === invitation) {
      this.end(
        anchor && (await keeps(description, invitation.cluster))
          ? 'This server cannot prove that it runs the chat that invited you. Open the link again later, or ask the sender for a new one.'
          : 'This invitation is for a different chat: ask the sender for a new one.',
      );
    }
    if (this.invitation !== invitation) {
      return;
    }
    const ticket = ticketOf(invitation.seed);
    source.guest = isNew ? ticket : null;
    const { state, room, by } = await source.invitation(ticket).catch(() => ({ state: '', room: '', by: null }));
    const appearances = room === '' ? null : await source.titles([room], ticket).catch(() => null);
    // The invitation may have been redeemed while the queries were in flight.
    if (this.invitation !== invitation) {
      return;
    }
    const reason = invitationError(state);
    if (isNew && reason !== '') {
      this.end(reason);
    }
    const { title } = this.#claims;
    // Replicas do not know an encrypted room's title, so it is taken from the link.
    this.isRoomEncrypted = title !== '' && (await encryption.sealFor(ticket, room).catch(() => undefined)) !== undefined;
    if (this.invitation !== invitation) {
      return;
    }
    this.appearance = this.isRoomEncrypted ? { title, sign: '', hue: null } : appearances?.get(room);
    this.room = room;
    this.inviter = by?.key ?? '';
    this.isOwnerLink = room !== '' && by === null;
    if (by !== null) {
      people.noteName(by.key, by.name);
    }
    // Do not ask existing members. They are taken to the room even if the link has expired.
    this.isAsking = !isNew && reason === '' && (this.isOwnerLink || (rooms.info(room)?.role ?? null) === null);
  }

  /**
   * Redeems the invitation, and registers `name` if the user has none yet. `room` is `null` on
   * failure and for a replica owner's link.
   */
  async redeem(chat: Chat, invitation: Secret, name: string): Promise<{ end: OutgoingState; room: string | null }> {
    const ticket = ticketOf(invitation.seed);
    let room: string | null;
    let end: OutgoingState;
    let notice = '';
    try {
      // Look up the room first, because the operation's result does not include it.
      const opens = await chat.source.invitation(ticket);
      // An expired link does not reveal its room either, so remember the room for users who open
      // the link again.
      const place = `outvote.came-by.${toHex(chat.committee.cluster)}.${toHex(ticket.publicKey)}`;
      room = opens.by === null ? (readSetting(place) as string | null) : opens.room;
      if (room !== null && readSetting(place) === null && (await lacksHistory(chat, room))) {
        notice = ALREADY_MEMBER;
      }
      saveSetting(place, room);
      const link = { ...this.#claims, maker: opens.by?.key ?? '' };
      let tries = 0;
      do {
        const sealed = await chat.encryption.redeeming(ticket, room ?? '', link);
        const salt = toHex(chat.isInviteOnly ? crypto.getRandomValues(new Uint8Array(32)) : new Uint8Array(32));
        this.sending = chat.sender.send({ kind: 'redeem-ticket', name, salt, ...sealed }, null, ticket);
        end = await this.sending.end;
        tries += 1;
      } while (end.kind === 'rejected' && end.code === 'roster-changed' && tries < MAX_TRIES);
    } catch (error) {
      // The link was not used, so it stays valid for another attempt.
      return { end: { kind: 'unsent', reason: error instanceof Error ? error.message : String(error) }, room: null };
    }
    const reason = 'reason' in end ? end.reason : '';
    // Keep the invitation if only the name was rejected, so that the user can try another.
    const isAboutName = end.kind === 'rejected' && ['name-taken', 'name-too-similar', 'bad-name'].includes(end.code);
    if (!isAboutName) {
      this.end(reason === '' ? notice : sentence(reason));
    }
    return { end, room: end.kind === 'agreed' ? room : null };
  }
}
