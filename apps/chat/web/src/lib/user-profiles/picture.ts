/** G86: prepares the user's own profile picture, and checks those of other users. */

import { toHex } from 'outvote-client/encoding';
import { digest } from 'outvote-client/verify';
import { formatSize } from '../media/files.ts';
import { dimensionsOf } from '../pictures/dimensions.ts';
import { mediaOf, stripped } from '../pictures/formats.ts';
import { isCanvasAccurate, redrawn } from '../pictures/redraw.ts';
import { MAX_PICTURE_BYTES } from './format.ts';

/** The width and height of a new picture, and the most that a received one may have. */
const SIDE = 256;
const MAX_SIDE = 512;
/** Decoding a larger file could exhaust a phone's memory. */
const MAX_FILE_BYTES = 30_000_000;
const MAX_FILE_PIXELS = 120_000_000;

/** Returns true if a received picture has the profile's digest and is small enough to decode. */
export function isAcceptable(bytes: Uint8Array, expected: string): boolean {
  const size = toHex(digest(bytes)) === expected ? dimensionsOf(bytes) : null;
  return size !== null && [size.width, size.height].every((side) => side > 0 && side <= MAX_SIDE);
}

async function decode(file: File): Promise<ImageBitmap> {
  if (file.size > MAX_FILE_BYTES) {
    throw new Error(
      `this file is too large (${formatSize(file.size)}). Choose a picture of at most ${formatSize(MAX_FILE_BYTES)}`,
    );
  }
  const bytes = new Uint8Array(await file.arrayBuffer());
  const size = dimensionsOf(bytes);
  if (mediaOf(bytes) === null) {
    throw new Error('this file is not a picture. Choose a JPEG, PNG or WebP file');
  } else if (size !== null && size.width * size.height > MAX_FILE_PIXELS) {
    throw new Error(`this picture is too large (${size.width} by ${size.height} pixels). Choose a smaller one`);
  }
  return createImageBitmap(file).catch(() => {
    throw new Error('this browser cannot open this picture. Choose a JPEG, PNG or WebP file');
  });
}

/**
 * Redraws the square in the middle of a picture, which leaves all metadata behind. Throws an error
 * with a message for the user.
 */
export async function prepareProfilePicture(file: File): Promise<Uint8Array> {
  const whole = await decode(file);
  const side = Math.min(whole.width, whole.height);
  const region = { x: (whole.width - side) >> 1, y: (whole.height - side) >> 1, width: side, height: side };
  const limit = () => ({ scale: Math.min(1, SIDE / side), maxBytes: MAX_PICTURE_BYTES });
  try {
    const drawn = isCanvasAccurate() ? await redrawn(whole, file.type === 'image/jpeg', limit, region) : null;
    if (drawn === null) {
      throw new Error('this browser does not let the app shrink pictures. Allow canvas access, or use another device');
    }
    // Some encoders add metadata of their own.
    return stripped(drawn.bytes)?.bytes ?? drawn.bytes;
  } finally {
    whole.close();
  }
}
