/**
 * Deletes the edits of deleted encrypted messages, because replicas cannot tell which entries they
 * are. Each message stays noted in the storage until that is done, however long it takes.
 */

import { readSetting } from '../storage/settings.ts';
import { changeLogOf } from './change-log.ts';
import { decodeContent, type MessageAddress, SEALED } from './content.ts';
import { type ChatSource, isAccessLost } from './source.ts';

/** Deletes an entry. Resolves to false if it should be tried again. */
type Delete = (entry: MessageAddress) => Promise<boolean>;

/** Returns the remaining edits of a message, if that message is deleted. */
async function remainingEdits(source: ChatSource, { room, index }: MessageAddress): Promise<number[]> {
  const { entries, nextIndex: end } = await source.storedEntries(room, { after: index - 1, limit: 1 });
  const [message] = entries;
  if (message?.index !== index || !message.isHidden || Number.parseInt(message.content, 16) !== SEALED) {
    return [];
  }
  const log = changeLogOf(source, room);
  for (let gap = log.firstGap({ from: index + 1, end }); gap !== null;) {
    gap = log.firstGap({ from: (await log.scan(gap)).end, end });
  }
  const changes = log.changesOf(index).map((entry) => ({ entry, change: decodeContent(entry.content) }));
  const deleted = changes.flatMap(({ change }) => (change.kind === 'hidden' ? change.index : []));
  return changes
    .filter(({ entry, change }) => change.kind === 'edit' && entry.key === message.key && !deleted.includes(entry.index))
    .map(({ entry }) => entry.index);
}

/** Works through the messages whose notes in `localStorage` start with `prefix`. */
export async function deleteRemainingEdits(source: ChatSource, prefix: string, remove: Delete): Promise<void> {
  for (const place of Object.keys(localStorage).filter((name) => name.startsWith(prefix))) {
    const message = readSetting(place) as MessageAddress | null;
    try {
      const edits = message === null ? [] : await remainingEdits(source, message);
      const ends = await Promise.all(edits.map((index) => remove({ room: message?.room ?? '', index })));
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
