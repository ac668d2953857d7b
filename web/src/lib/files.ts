/**
 * Pictures and small files, as they are sent: scaled down, and cut into pieces that the replicas
 * order like messages.
 */

import { toHex } from './bytes.ts';
import { digest } from './verify/digest.ts';

export const MOST_FILE_BYTES = 1024 * 1024;
export const PIECE_BYTES = 61_440;
const MOST_PICTURE_BYTES = 256 * 1024;
const MOST_SIDE = 1_600;
/** What browsers draw and nothing else can hide in. */
const PICTURES = ['image/webp', 'image/jpeg', 'image/png', 'image/gif', 'image/avif'];

export type Ready = { bytes: Uint8Array; file: string; size: number; name: string; media: string; width: number; height: number };

export function isPicture(media: string): boolean {
  return PICTURES.includes(media);
}

export function sizeOf(bytes: number): string {
  return bytes < 1_000_000 ? `${Math.ceil(bytes / 1_000)} KB` : `${(bytes / 1_000_000).toFixed(1)} MB`;
}

/** The file as it will be sent. Throws with a sentence if it is too large. */
export async function prepare(file: File): Promise<Ready> {
  const scaled =
    file.type.startsWith('image/') && file.type !== 'image/svg+xml' ? await scaledDown(file).catch(() => null) : null;
  if (scaled !== null) {
    return scaled;
  }
  if (file.size > MOST_FILE_BYTES) {
    throw new Error(`${sizeOf(file.size)} are too many: a file may have ${sizeOf(MOST_FILE_BYTES)}`);
  }
  return ready(new Uint8Array(await file.arrayBuffer()), file.name, file.type, 0, 0);
}

function ready(bytes: Uint8Array, name: string, media: string, width: number, height: number): Ready {
  return {
    bytes,
    file: toHex(digest(bytes)),
    size: bytes.length,
    name: name.slice(0, 80),
    media: media.slice(0, 120),
    width,
    height,
  };
}

/**
 * Drawn anew, so that it leaves without the place where it was taken. One that moves, and is small,
 * stays as it is.
 */
async function scaledDown(file: File): Promise<Ready | null> {
  const picture = await createImageBitmap(file);
  if (file.type === 'image/gif' && file.size <= MOST_PICTURE_BYTES) {
    return ready(new Uint8Array(await file.arrayBuffer()), file.name, file.type, picture.width, picture.height);
  }
  for (let side = MOST_SIDE; side > 100; side *= 0.7) {
    const scale = Math.min(1, side / Math.max(picture.width, picture.height));
    const canvas = document.createElement('canvas');
    [canvas.width, canvas.height] = [
      Math.max(1, Math.round(picture.width * scale)),
      Math.max(1, Math.round(picture.height * scale)),
    ];
    canvas.getContext('2d')?.drawImage(picture, 0, 0, canvas.width, canvas.height);
    // A browser that cannot write WebP writes PNG.
    const blob = await new Promise<Blob | null>((resolve) => canvas.toBlob(resolve, 'image/webp', 0.8));
    if (blob !== null && blob.size <= MOST_PICTURE_BYTES) {
      return ready(new Uint8Array(await blob.arrayBuffer()), file.name, blob.type, canvas.width, canvas.height);
    }
  }
  return null;
}

/** The picture's address. A page's policy lets it show what stands in the address itself. */
export function asAddress(bytes: Uint8Array, media: string): string {
  let text = '';
  for (let at = 0; at < bytes.length; at += 8_192) {
    text += String.fromCharCode(...bytes.subarray(at, at + 8_192));
  }
  return `data:${media};base64,${btoa(text)}`;
}
