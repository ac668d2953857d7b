/**
 * Exports a room as a ZIP file with the same contents as `outvote chat export`: a readable
 * transcript, the messages as JSON, the attachments, and on request a receipt for each message.
 */

import { sha256 } from '@noble/hashes/sha2.js';
import { formatJson, type Json, toHex } from 'outvote-client/encoding';
import { digest } from 'outvote-client/verify';
import type { File, FileReference } from '../lib/chat/content.ts';
import type { Entry } from '../lib/chat/entries.ts';
import { filePath, messageJson, transcript } from '../lib/chat/export-format.ts';
import { NAME_REACH } from '../lib/chat/order.ts';
import type { MessageItem } from '../lib/chat/timeline.ts';
import { saveBytes } from '../lib/browser/save.ts';
import { RECEIPTS_PER_PAGE } from '../lib/client/receipts.ts';
import { type ExportedPoll, exportPoll } from '../lib/polls/export.ts';
import { clusterNowMs } from '../lib/status/cluster-clock.ts';
import { list, plural } from '../lib/text/english.ts';
import { crc32, zip, type ZipEntry } from '../lib/encoding/zip.ts';
import type { Chat } from './chat.svelte.ts';
import type { Room } from './room.svelte.ts';
import { asDeleted } from './unconfirmed/waiting-row.ts';

/** The number of files or receipts that are fetched concurrently. */
const AT_ONCE = 8;

type OnProgress = (text: string) => void;
export type ExportOptions = { title: string; hasReceipts: boolean; onProgress: OnProgress };

/** Exports a room, and returns a message about anything that was omitted, or `''`. */
export async function exportRoom(chat: Chat, name: string, { title, hasReceipts, onProgress }: ExportOptions): Promise<string> {
  const room = chat.rooms.copyOf(name);
  // These come first, so that a message that is confirmed meanwhile is in at least one list.
  const { waiting, withdrawn } = chat.unconfirmed.unsettledIn(name);
  await room.refresh();
  if (room.error !== '' || !(await room.reach(0))) {
    throw new Error('nothing was saved: some messages could not be loaded. Try again');
  }
  const items = room.items.map((item) => (item.kind === 'message' && withdrawn.includes(item.index) ? asDeleted(item) : item));
  const confirmedIds = new Set(waiting.length === 0 ? [] : items.slice(-NAME_REACH).map(({ index }) => room.entries.idOf(index)));
  const unconfirmed = waiting
    .filter((row) => !confirmedIds.has(row.waiting.id))
    .map((row) => ({ ...row, author: chat.people.nameOf(row.key) || 'Somebody' }));
  const messages = items.filter((item) => item.kind === 'message');
  const undeleted = messages.filter(({ isDeleted }) => !isDeleted);
  /**
   * The digest of each saved file, by message index. For an encrypted file or a blob it differs
   * from the ID in the room.
   */
  const saved = new Map<number, string>();
  const attached = undeleted.flatMap(({ index, key, file }) => (file === null ? [] : { index, key, file }));
  const onFiles = (done: number) => onProgress(`${done} of ${plural(attached.length, 'file')}`);
  const files = await fetchAll(attached, (item) => fileOf(chat, room, item, saved), onFiles);
  const receipts = hasReceipts ? await receiptsOf(chat, room, undeleted, onProgress) : [];
  const polls = new Map<number, ExportedPoll>();
  const results: (ExportedPoll | null)[] = [];
  for (const item of undeleted) {
    if (item.poll !== undefined) {
      const result = await exportPoll(chat.source, name, item, item.poll, clusterNowMs() * 1_000).catch(() => null);
      results.push(result);
      if (result !== null) {
        polls.set(item.index, result);
      }
    }
  }
  const access = chat.rooms.info(name)?.access === 'public' && !chat.encryption.isRoomEncrypted(name) ? 'public' : 'invite-only';
  const json = {
    access,
    messages: messages.map((item) => messageJson(name, item, entryOf(room, item), polls.get(item.index), saved.get(item.index))),
  };
  const locked = undeleted.map(({ index }) => index).filter((index) => room.entries.at(index)?.entry.locked !== undefined);
  const entries = [
    // Only the transcript has the unconfirmed messages, because an import would post them again.
    { name: 'messages.txt', content: transcript([...items, ...unconfirmed], polls, new Set(locked)) },
    { name: 'messages.json', content: `${JSON.stringify(json, null, 2)}\n` },
    ...[...files, ...receipts].filter((entry) => entry !== null),
  ];
  saveBytes(zip(entries), `${title.replace(/[^\p{L}\p{M}\p{N} ._-]/gu, '_')}.zip`, 'application/zip');
  const missing = [
    ...(locked.length === 0 ? [] : [plural(locked.length, 'message')]),
    ...leftOut(files, 'file'),
    ...leftOut(receipts, 'receipt'),
    ...leftOut(results, 'poll result'),
  ];
  return missing.length === 0 ? '' : `Saved without ${list(missing)}, which could not be loaded or decrypted yet.`;
}

/** Returns a message's entry, with the secret for its receipt, which is that of its latest edit. */
function entryOf(room: Room, { index, lastEdit }: MessageItem): Entry | undefined {
  const entry = room.entries.at(index)?.entry;
  const secret = room.entries.at(lastEdit ?? index)?.entry.secret;
  return entry && { ...entry, ...(secret !== undefined && { secret }) };
}

async function fetchAll<T>(
  items: readonly T[],
  fetchOne: (item: T) => Promise<ZipEntry | null>,
  onDone?: (count: number) => void,
): Promise<(ZipEntry | null)[]> {
  const fetched: (ZipEntry | null)[] = [];
  for (let start = 0; start < items.length; start += AT_ONCE) {
    onDone?.(start);
    fetched.push(...(await Promise.all(items.slice(start, start + AT_ONCE).map(fetchOne))));
  }
  return fetched;
}

function leftOut(entries: readonly (object | null)[], what: string): string[] {
  const count = entries.filter((entry) => entry === null).length;
  return count === 0 ? [] : [plural(count, what)];
}

function fileOf(
  chat: Chat,
  room: Room,
  { index, key, file }: Pick<MessageItem, 'index' | 'key'> & { file: File },
  saved: Map<number, string>,
): Promise<ZipEntry | null> {
  if (file.blob !== undefined) {
    const entry = ({ hash, ...content }: SavedBlob) => {
      saved.set(index, hash);
      return { name: filePath(index, file), content };
    };
    return downloadBlob(chat, room, file).then(entry, () => null);
  }
  const entry = (content: Uint8Array) => {
    saved.set(index, file.key === undefined ? file.file : toHex(digest(content)));
    return { name: filePath(index, file), content };
  };
  return chat.attachments.bytes(room.name, key, file).then(entry, () => null);
}

type SavedBlob = { data: Blob; checksum: number; hash: string };

async function downloadBlob(chat: Chat, room: Room, file: FileReference): Promise<SavedBlob> {
  const hasher = sha256.create();
  let checksum = 0;
  const onBytes = (bytes: Uint8Array) => {
    hasher.update(bytes);
    checksum = crc32(bytes, checksum);
  };
  const data = await chat.blobs.download(room.name, file, { onBytes });
  return { data, checksum, hash: toHex(hasher.digest()) };
}

/** Fetches receipts by the page, and one by one those that a page lacks. */
async function receiptsOf(chat: Chat, room: Room, messages: readonly MessageItem[], onProgress: OnProgress) {
  const unedited = messages.filter(({ lastEdit }) => lastEdit === undefined);
  const entries = unedited.flatMap(({ index }) => room.entries.at(index)?.entry ?? []).sort((a, b) => a.index - b.index);
  const receipts = await chat.receipts();
  const all: (ZipEntry | null)[] = [];
  while (all.length < entries.length) {
    onProgress(`${all.length} of ${plural(entries.length, 'receipt')}`);
    const first = entries[all.length]?.index ?? 0;
    const some = entries
      .slice(all.length, all.length + RECEIPTS_PER_PAGE)
      .filter(({ index }) => index < first + RECEIPTS_PER_PAGE);
    const page = await receipts.page(some, await chat.source.receiptPageAccess(room.name, first, RECEIPTS_PER_PAGE));
    all.push(...(await fetchAll(some, ({ index }) => receiptOf(room, index, index, page.get(index)))));
  }
  const edited = messages.filter(({ lastEdit }) => lastEdit !== undefined);
  return [...all, ...(await fetchAll(edited, ({ index, lastEdit }) => receiptOf(room, index, lastEdit ?? index)))];
}

/** Returns the receipt of the entry at `proven`, as the file for the message at `index`. */
async function receiptOf(room: Room, index: number, proven: number, fromPage?: Json): Promise<ZipEntry | null> {
  const check = fromPage === undefined ? await room.receipt(proven) : { receipt: fromPage };
  return 'receipt' in check ? { name: `receipts/${index}.json`, content: `${formatJson(check.receipt)}\n` } : null;
}
