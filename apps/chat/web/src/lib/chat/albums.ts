/**
 * Groups consecutive photos into albums for display. Each photo remains a message of its own, so
 * the replicas and other clients know nothing of albums.
 */

import { isPicture } from '../media/files.ts';
import type { File } from './content.ts';
import type { Item, MessageItem } from './timeline.ts';

export type Photo = MessageItem & { file: File };
/** A displayed row. An album's row is its first message, with all of its photos in `album`. */
export type Row = Item & { album?: readonly Photo[] };

/** The longest pause between two photos of an album. Each is posted when its upload ends. */
const PAUSE_US = 5 * 60 * 1_000_000;
/** A row is rendered as a whole, so this limits the previews that it downloads. */
export const MAX_PHOTOS = 24;

export function isPhoto(item: Item | undefined): item is Photo {
  const file = item?.kind === 'message' ? item.file : null;
  return file !== null && isPicture(file.media) && file.width > 0 && file.height > 0;
}

/** Only an album's first photo may have a caption or a quote. */
function continues(before: Photo, next: Photo): boolean {
  const pauseUs = (next.originalTimeUs ?? next.timeUs) - (before.originalTimeUs ?? before.timeUs);
  const isSameAuthor = before.key === next.key && before.nick === next.nick;
  return isSameAuthor && next.text === '' && next.reply === null && Math.abs(pauseUs) < PAUSE_US;
}

/** Returns the rows for these items. No album spans the "New" divider, which is at `firstNew`. */
export function withAlbums(items: readonly Item[], firstNew: number | null): readonly Row[] {
  const rows: Row[] = [];
  let album: Photo[] = [];
  for (const item of items) {
    const first = album[0];
    const last = album.at(-1);
    const isDivided = firstNew !== null && last !== undefined && last.index < firstNew && firstNew <= item.index;
    if (first && last && isPhoto(item) && continues(last, item) && !isDivided && album.length < MAX_PHOTOS) {
      album.push(item);
      rows[rows.length - 1] = { ...first, album };
    } else {
      album = isPhoto(item) ? [item] : [];
      rows.push(item);
    }
  }
  return rows.length === items.length ? items : rows;
}
