/**
 * Deletes what a revoked browser could still show. Its keys stay, because a thief with one phone
 * could otherwise wipe all the other devices.
 */

import { toHex } from 'outvote-client/encoding';
import { deleteUploads } from '../../lib/blobs/upload-names.ts';
import { clearDrafts } from '../../lib/chat/drafts.ts';
import { OwnLinks } from '../../lib/chat/own-links.ts';
import { deleteShare } from '../../lib/chat/share-draft.ts';
import type { Chat } from '../chat.svelte.ts';

export function forgetContent({ committee, encryption, sender }: Chat): void {
  clearDrafts();
  deleteUploads();
  void deleteShare();
  encryption.marks.forgetTitles();
  new OwnLinks(toHex(committee.cluster)).clear();
  sender.waiting.filter(({ isQueued, isOver }) => isQueued || isOver).forEach((unsent) => sender.dismiss(unsent));
}
