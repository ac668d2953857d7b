/** Finishes the deletion of encrypted messages, also after a disconnection or a reload. */

import { coalesced } from 'outvote-client/browser';
import { decodeDeletion } from '../lib/chat/operations.ts';
import { saveSetting } from '../lib/storage/settings.ts';
import type { Chat } from './chat.svelte.ts';
import type { OutgoingRequest } from './outgoing-request.ts';

export class DeletedEdits {
  readonly #chat: Chat;

  constructor(chat: Chat) {
    this.#chat = chat;
  }

  get #prefix(): string {
    return `${this.#chat.devices.place('edits-to-check')}.`;
  }

  /** Takes a committed request, and notes its message if it is a deletion or an edit. */
  note({ payload, change }: OutgoingRequest, sequence: bigint): void {
    const message = change?.kind === 'edit' ? change : decodeDeletion(payload);
    if (message !== null && this.#chat.encryption.isRoomEncrypted(message.room)) {
      saveSetting(`${this.#prefix}${sequence}.${message.index}`, { room: message.room, index: message.index });
      void this.follow();
    }
  }

  /** Erases the remaining edits and replaced texts. After a failure, the next call tries again. */
  readonly follow = coalesced(async () => {
    const { source, sender, isOutside } = this.#chat;
    if (!isOutside && Object.keys(localStorage).some((name) => name.startsWith(this.#prefix))) {
      const parts = await import('../components/lazy.ts').catch(() => null);
      await parts?.deleteRemainingEdits(source, this.#prefix, {
        submit: async (operation) => ['agreed', 'rejected'].includes((await sender.send(operation).end).kind),
        seal: (room, id, content) => parts.encryptorOf(this.#chat).sealWithKey(room, id, content),
      });
    }
  });
}
