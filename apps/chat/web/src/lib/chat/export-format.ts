/**
 * Exports a room's messages in the format of `outvote chat export`, which `outvote chat import`
 * reads.
 */

import { fileName } from '../media/files.ts';
import { type ExportedPoll, resultAnnotations } from '../polls/export.ts';
import { escapeName } from '../text/escape.ts';
import { machineTime } from '../text/times.ts';
import type { File } from './content.ts';
import type { Entry } from './entries.ts';
import { isProvisional } from './order.ts';
import { senderNameOf } from './titles.ts';
import { systemMessageOf } from './system-messages.ts';
import type { Item, MessageItem } from './timeline.ts';

/** Characters that separate paths, that some systems forbid in names, or that are invisible. */
const UNSAFE = /(?![\w.+ ()-])\p{ASCII}|[\p{Cc}\p{Cf}\p{Default_Ignorable_Code_Point}\u2028\u2029]/gu;
/** Persian, Indic scripts and emoji are spelled with joiners and variation selectors. */
const JOINED = /^\P{ASCII}(?:\u200c|\u200d|\ufe0f)$/u;
/** File systems limit a name to 255 bytes. */
const MAX_STEM_BYTES = 200;

/** Returns where a message's file is saved. The index keeps files with the same name apart. */
export function filePath(index: number, { name, media }: Pick<File, 'name' | 'media'>): string {
  const given = fileName(name, media);
  const safe = given.replace(UNSAFE, (sign, at: number) => (JOINED.test(given.charAt(at - 1) + sign) ? sign : '_'));
  const [, stem = '', ending = ''] = /^(.*?)(\.\w{1,10})?$/su.exec(safe.replace(/^[. -]+/, '').trimEnd() || 'file') ?? [];
  const { read } = new TextEncoder().encodeInto(stem, new Uint8Array(MAX_STEM_BYTES));
  return `files/${index}-${stem.slice(0, read)}${ending}`;
}

/**
 * Returns the object that represents one message in `messages.json`. `saved` is the digest of its
 * file, if that is part of the export.
 */
export function messageJson(
  room: string,
  item: MessageItem,
  place: Pick<Entry, 'sequence' | 'position' | 'secret'> | undefined,
  poll?: ExportedPoll,
  saved?: string,
): object {
  const { index, author, key, text, reply, reported, file, reactions, notify } = item;
  return {
    room,
    edited: item.isEdited,
    deleted: item.isDeleted,
    index,
    sequence: place?.sequence,
    position: place?.position,
    author,
    key,
    time_us: item.timeUs,
    said_us: item.originalTimeUs,
    ...(item.writtenUs !== undefined && { written_us: item.writtenUs }),
    ...(item.nick !== undefined && { nick: item.nick }),
    text,
    first_text: item.isEdited && item.isErased !== true ? item.firstText : null,
    is_edited: item.isEdited,
    is_deleted: item.isDeleted,
    deleted_by: item.deletedBy,
    reply,
    ...(reported !== null && { reported }),
    file: file && {
      file: saved ?? file.file,
      ...(saved !== undefined && { path: filePath(index, file) }),
      size: file.size,
      name: file.name,
      media: file.media,
      width: file.width,
      height: file.height,
    },
    ...(poll !== undefined && { poll }),
    reactions,
    notify,
    is_unknown: item.isUnknown,
    ...(place?.secret !== undefined && !item.isDeleted && { secret: place.secret }),
  };
}

/**
 * Characters that would move a terminal's cursor or reorder its text. The direction marks of Hebrew
 * and Arabic do neither, so they are kept.
 */
const CONTROL = /(?![\t\n\u061c\u200e\u200f])[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu;
const escaped = (text: string) => text.replace(CONTROL, (sign) => `\\u{${sign.charCodeAt(0).toString(16)}}`);

/**
 * Returns the text of `messages.txt`. Times are in UTC, except that imported messages keep their
 * original times. A confirmed message begins with the number by which replies cite it. `polls` has
 * the polls' results by index, and `locked` the indexes of the messages whose keys are missing.
 */
export function transcript(
  items: readonly Item[],
  polls?: ReadonlyMap<number, ExportedPoll>,
  locked?: ReadonlySet<number>,
): string {
  let heading = '';
  const lines = items.flatMap((item) => {
    const originalTimeUs = item.kind === 'message' ? item.originalTimeUs : null;
    const [, day, clock] = /^(.*)T(..:..)/.exec(machineTime(originalTimeUs ?? item.timeUs)) ?? [];
    if (item.kind !== 'message') {
      return [`${clock} (${systemMessageOf(item)})`];
    }
    // Escape ": " in a name, because it would be mistaken for the end of the name.
    const number = isProvisional(item.index) ? '' : `#${item.index} `;
    const name = escapeName(senderNameOf(item, item.author)).replaceAll(': ', '\\u{3a} ');
    const head = `${number}${clock} ${name}: `;
    const body = escaped(textOf(item).replaceAll('\r\n', '\n')).replaceAll('\n', `\n${' '.repeat(Array.from(head).length)}`);
    const before = heading;
    heading = `--- ${day}${originalTimeUs === null ? ' (UTC)' : ', from a log'} ---`;
    // A message without its key has the form of a note, so that an import skips it.
    const own = locked?.has(item.index)
      ? [`${number}${clock} (waiting for a message from ${name}, which appears when somebody who has read it is online)`]
      : [head + body, ...annotationsOf(item, polls?.get(item.index))];
    return [...(heading === before ? [] : [heading]), ...own];
  });
  return `${lines.join('\n')}\n`;
}

/**
 * Formats the reply, edit, poll and reaction annotations on a separate line, so that an import does
 * not mistake them for message text.
 */
function annotationsOf({ index, writtenUs, reply, quoted, isEdited, reactions }: MessageItem, poll?: ExportedPoll): string[] {
  const isWaiting = isProvisional(index);
  const annotations = [
    ...(writtenUs === undefined ? [] : [`(written ${machineTime(writtenUs).slice(0, 16).replace('T', ' ')})`]),
    ...(reply !== null ? [`(to message ${reply})`] : isWaiting && quoted !== undefined ? ['(to a waiting message)'] : []),
    ...(isEdited ? ['(edited)'] : []),
    ...(poll === undefined ? [] : resultAnnotations(poll)),
    ...reactions.map(({ symbol, keys }) => `[${escaped(symbol).replaceAll('\n', '\\n')} ${keys.length}]`),
  ];
  return [annotations.join(' '), isWaiting ? '(not confirmed yet)' : ''].filter(Boolean).map((line) => `  ~ ${line}`);
}

function textOf({ isDeleted, deletedBy, isUnknown, file, text }: MessageItem): string {
  if (isDeleted) {
    return deletedBy === null ? '(deleted)' : `(deleted by ${escapeName(deletedBy)})`;
  }
  return isUnknown
    ? '(this takes a newer version of this program)'
    : file === null
      ? text
      : `[${labelOf(file)}] ${text}`.trimEnd();
}

function labelOf({ name, blob }: File): string {
  const seconds = Math.round((blob?.durationMs ?? 0) / 1_000);
  const duration = `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`;
  return blob === undefined || blob.waveform.length === 0 ? `file ${name}` : `voice message ${duration}`;
}
