/**
 * Prepares a selected file for upload. This module is loaded when the user first selects a file.
 */

import { toHex } from '../bytes.ts';
import { fileName, isPicture, MAX_FILE_BYTES, type Ready, formatSize } from '../files.ts';
import { digest } from '../verify/digest.ts';
import { hasCameraMetadata, isAnimatedAvif, mediaOf, stripped } from './formats.ts';
import { type Drawn, isCanvasAccurate, redrawn } from './redraw.ts';

/** The largest width or height that fits in a message's two-byte fields. */
const MAX_STATED_SIDE = 0xffff;

/** `mayRevealLocation` is true if the file may contain location data that could not be removed. */
export type Prepared = Ready & { mayRevealLocation: boolean };

/**
 * Prepares a file for upload. Throws an error with a message for the user if the file cannot be
 * sent.
 */
export async function prepare(file: File): Promise<Prepared> {
  if (file.size === 0) {
    throw new Error('the file is empty');
  }
  const kind = mediaOf(new Uint8Array(await file.slice(0, 64).arrayBuffer()));
  if (kind !== null || (file.type.startsWith('image/') && file.type !== 'image/svg+xml')) {
    return preparePicture(file, kind);
  }
  mustFit(file.size);
  const bytes = new Uint8Array(await file.arrayBuffer());
  return prepared(file.name, { bytes, media: file.type, width: 0, height: 0 }, hasCameraMetadata(bytes));
}

/**
 * Re-encodes a picture if that is possible and it is not animated. Otherwise only strips its
 * metadata.
 */
async function preparePicture(file: File, kind: string | null): Promise<Prepared> {
  const original = new Uint8Array(await file.arrayBuffer());
  const bare = stripped(original);
  const isMoving = bare?.isMoving ?? isAnimatedAvif(original);
  const picture = await createImageBitmap(file).catch(() => null);
  const [width, height] = [picture?.width ?? 0, picture?.height ?? 0];
  const canDraw = picture !== null && !isMoving && isCanvasAccurate();
  const drawn = canDraw ? await redrawn(picture, kind === 'image/jpeg' || kind === 'image/heic').catch(() => null) : null;
  picture?.close();
  if (drawn !== null) {
    return prepared(file.name, drawn, false);
  }
  const [bytes, media] = [bare?.bytes ?? original, kind ?? 'application/octet-stream'];
  mustFit(bytes.length, isMoving ? '. Animated pictures cannot be compressed' : '. This browser cannot compress it');
  const isShown = isPicture(media) && Math.max(width, height) <= MAX_STATED_SIDE;
  const mayRevealLocation = bare === null && (!isMoving || hasCameraMetadata(bytes));
  return prepared(file.name, { bytes, media, width: isShown ? width : 0, height: isShown ? height : 0 }, mayRevealLocation);
}

function mustFit(size: number, more = ''): void {
  if (size > MAX_FILE_BYTES) {
    throw new Error(`the file is too large (${formatSize(size)}). The limit is ${formatSize(MAX_FILE_BYTES)}${more}`);
  }
}

function prepared(name: string, { bytes, media, width, height }: Drawn, mayRevealLocation: boolean): Prepared {
  const about = { file: toHex(digest(bytes)), size: bytes.length, name: fileName(name, media), media: media.slice(0, 120) };
  return { ...about, bytes, width, height, mayRevealLocation };
}
