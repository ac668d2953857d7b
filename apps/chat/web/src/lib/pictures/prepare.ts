/** Prepares a selected file for a chat without blobs, where files pass through the log. */

import { toHex } from 'outvote-client/encoding';
import { digest } from 'outvote-client/verify';
import { fileName, MAX_FILE_BYTES, type Ready, formatSize } from '../media/files.ts';
import { mayContainLocation } from '../media/location.ts';
import { hasCameraMetadata } from './formats.ts';
import type { Drawn } from './redraw.ts';
import { openPicture, type SelectedPicture } from './selected.ts';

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
  const picture = await openPicture(file);
  if (picture !== null) {
    return preparePicture(file.name, picture).finally(picture.close);
  }
  mustFit(file.size);
  const bytes = new Uint8Array(await file.arrayBuffer());
  const mayRevealLocation = hasCameraMetadata(bytes) || (await mayContainLocation(file));
  return prepared(file.name, { bytes, media: file.type, width: 0, height: 0 }, mayRevealLocation);
}

/**
 * Re-encodes a picture if that is possible and it is not animated. Otherwise only strips its
 * metadata.
 */
async function preparePicture(
  name: string,
  { original, isMoving, mayRevealLocation, redraw }: SelectedPicture,
): Promise<Prepared> {
  const drawn = isMoving ? null : await redraw();
  if (drawn !== null) {
    return prepared(name, drawn, false);
  }
  mustFit(original.bytes.length, isMoving ? '. Animated pictures cannot be compressed' : '. This browser cannot compress it');
  return prepared(name, original, mayRevealLocation);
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
