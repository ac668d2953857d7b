/**
 * Erases what a deletion or an edit of an encrypted message leaves behind, because replicas cannot
 * tell which entries are its edits. Each message stays noted in the storage until that is done.
 */

import { bytesOf, toHex } from 'outvote-client/encoding';
import { readEncrypted } from '../encryption/message.ts';
import { readSetting } from '../storage/settings.ts';
import { changeLogOf } from './change-log.ts';
import { decodeContent, type MessageAddress, SEALED } from './content.ts';
import type { Entry } from './entries.ts';
import type { Operation } from './operations.ts';
import { type ChatSource, isAccessLost } from './source.ts';
import { Timeline } from './timeline.ts';
import { withText } from './with-text.ts';

export type Eraser = {
  /** Submits an operation. Resolves to false if it should be tried again. */
  submit(operation: Operation & MessageAddress): Promise<boolean>;
  /** Encrypts content with the room key that has this ID, or returns `null` if that is missing. */
  seal(room: string, id: Uint8Array, content: Uint8Array): Promise<Uint8Array | null>;
};

/** Returns the operations that erase what a deletion or an edit of this message has left. */
async function erasures(source: ChatSource, eraser: Eraser, { room, index }: MessageAddress) {
  const page = await source.storedEntries(room, { after: index - 1, limit: 1 });
  const [message] = page.entries;
  if (message?.index !== index || Number.parseInt(message.content.slice(0, 2), 16) !== SEALED) {
    return [];
  }
  const log = changeLogOf(source, room);
  const end = page.nextIndex;
  for (let gap = log.firstGap({ from: index + 1, end }); gap !== null;) {
    gap = log.firstGap({ from: (await log.scan(gap)).end, end });
  }
  const changes = log.changesOf(index);
  const decoded = changes.map((entry) => ({ entry, change: decodeContent(entry.content) }));
  const deleted = decoded.flatMap(({ change }) => (change.kind === 'hidden' ? change.index : []));
  const edits = decoded
    .filter(({ entry, change }) => change.kind === 'edit' && entry.key === message.key && !deleted.includes(entry.index))
    .map(({ entry }) => entry.index);
  const hide = (edit: number) => ({ kind: 'hide-message' as const, room, index: edit });
  if (message.isHidden) {
    return edits.map(hide);
  }
  const [opened] = edits.length === 0 ? [] : (await source.opener.open(room, page)).entries;
  const erasure = opened === undefined ? null : await textErasure(source, eraser, message, opened, changes);
  return erasure === null ? [] : [...edits.filter((edit) => edit < erasure.edit).map(hide), erasure];
}

/** G93: returns the operation that erases a message's original text, if an edit applies to it. */
async function textErasure(source: ChatSource, eraser: Eraser, stored: Entry, opened: Entry, changes: readonly Entry[]) {
  const { room, index } = stored;
  const timeline = new Timeline();
  [opened, ...changes].forEach((entry) => timeline.take(entry));
  const item = timeline.item(index);
  const id = readEncrypted(bytesOf(stored.content))?.id;
  if (item?.kind !== 'message' || item.lastEdit === undefined || id === undefined) {
    return null;
  }
  const [edit] = (await source.storedEntries(room, { after: item.lastEdit - 1, limit: 1 })).entries;
  const idOfEdit = readEncrypted(bytesOf(edit?.content ?? ''))?.id;
  // Somebody who has the message's key may have been removed before the edit.
  const text = idOfEdit !== undefined && toHex(idOfEdit) === toHex(id) ? item.text : '';
  const content = await eraser.seal(room, id, withText(opened.content, text));
  return content && { kind: 'erase-text' as const, room, index, edit: item.lastEdit, content };
}

/** Works through the messages whose notes in `localStorage` start with `prefix`. */
export async function deleteRemainingEdits(source: ChatSource, prefix: string, eraser: Eraser): Promise<void> {
  for (const place of Object.keys(localStorage).filter((name) => name.startsWith(prefix))) {
    const message = readSetting(place) as MessageAddress | null;
    try {
      const operations = message === null ? [] : await erasures(source, eraser, message);
      const ends = await Promise.all(operations.map((operation) => eraser.submit(operation)));
      if (ends.every(Boolean)) {
        localStorage.removeItem(place);
      }
    } catch (error) {
      if (isAccessLost(error)) {
        localStorage.removeItem(place);
      }
    }
  }
}
