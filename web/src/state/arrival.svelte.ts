/**
 * Somebody comes by an invitation link. Its secret stands in the address until it has served, so
 * that the page can be loaded anew meanwhile.
 */

import { isInvitation, readInvitation, type Secret, ticketOf } from '../lib/chat/invitation.ts';
import type { Look } from '../lib/chat/rooms.ts';
import { readRedeemed, whyOver } from '../lib/chat/issued-invitations.ts';
import { keeps } from '../lib/handover.ts';
import { sentence } from '../lib/words.ts';
import type { Chat } from './chat.svelte.ts';
import type { Sending, SendingState } from './sending.svelte.ts';

export class Arrival {
  invitation = $state.raw<Secret | null>(null);
  /** The key of who invites, and the room; `''` before they are proven. */
  inviter = $state('');
  room = $state('');
  look = $state.raw<Look | undefined>();
  /** Whether somebody who has a name is asked before they go in. */
  isAsking = $state(false);
  /** Why a link lets nobody in. */
  trouble = $state('');

  /** Says whether the address is an invitation to this chat. */
  read(cluster: Uint8Array): boolean {
    const text = location.hash.slice(1);
    if (!isInvitation(text, cluster)) {
      return false;
    }
    [this.invitation, this.inviter, this.room] = [readInvitation(text), '', ''];
    [this.isAsking, this.trouble] = [false, ''];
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
  async check({ description, source, people, rooms }: Chat, isNew: boolean): Promise<void> {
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
    const { state, room, by } = await source.invitation(ticket).catch(() => ({ state: '', room: '', by: '' }));
    const looks = room === '' ? null : await source.titles([room], ticket).catch(() => null);
    // A name may have been taken with it meanwhile.
    if (this.invitation !== invitation) {
      return;
    }
    const why = whyOver(state);
    if (isNew && why !== '') {
      this.end(why);
    }
    [this.room, this.inviter, this.look] = [room, by, looks?.get(room)];
    if (by !== '') {
      people.hear(by, '');
    }
    // Who is in the room already is led there, also by a link that is over.
    this.isAsking = !isNew && why === '' && (rooms.info(room)?.role ?? null) === null;
  }

  /** Goes in, under this name if the visitor has none yet. */
  redeem({ sender }: Chat, invitation: Secret, name: string): Sending {
    return sender.send({ kind: 'redeem-ticket', name }, null, ticketOf(invitation.seed));
  }

  /** The room into which it led, and the visitor's name there; `null` if into none. */
  take(end: SendingState): { room: string; name: string } | null {
    const came = end.kind === 'agreed' && 'done' in end.verdict.answer ? readRedeemed(end.verdict.answer.done) : null;
    const why = end.kind === 'rejected' ? end.reason : end.kind === 'unsent' ? end.why : '';
    // Another name may do.
    const isAboutName = end.kind === 'rejected' && ['name-taken', 'bad-name'].includes(end.code);
    if (!isAboutName) {
      this.end(sentence(why));
    }
    return came;
  }
}
