/** Reads a picture's size from its header, so that a huge one is refused before it is decoded. */

import { asLetters } from '../media/files.ts';
import { mediaOf } from './formats.ts';

export type Dimensions = { width: number; height: number };

const wordAt = (view: DataView, at: number) => asLetters(new Uint8Array(view.buffer, view.byteOffset + at, 4));

function ofJpeg(view: DataView): Dimensions | null {
  for (let at = 2; ;) {
    const marker = view.getUint16(at);
    if (marker === 0xffff) {
      at += 1;
    } else if (marker < 0xffc0 || (marker >= 0xffd0 && marker <= 0xffda)) {
      // Decoders skip such bytes in their own ways, and might then find another frame header.
      return null;
    } else if (marker <= 0xffcf && ![0xffc4, 0xffc8, 0xffcc].includes(marker)) {
      return { width: view.getUint16(at + 7), height: view.getUint16(at + 5) };
    } else {
      at += 2 + view.getUint16(at + 2);
    }
  }
}

function ofPng(view: DataView): Dimensions | null {
  return wordAt(view, 12) === 'IHDR' ? { width: view.getUint32(16), height: view.getUint32(20) } : null;
}

function ofWebp(view: DataView): Dimensions | null {
  switch (wordAt(view, 12)) {
    case 'VP8 ':
      return { width: view.getUint16(26, true) & 0x3fff, height: view.getUint16(28, true) & 0x3fff };
    case 'VP8L': {
      const bits = view.getUint32(21, true);
      return { width: (bits & 0x3fff) + 1, height: ((bits >>> 14) & 0x3fff) + 1 };
    }
    case 'VP8X':
      return { width: (view.getUint32(23, true) >>> 8) + 1, height: (view.getUint32(26, true) >>> 8) + 1 };
    default:
      return null;
  }
}

const READERS: Record<string, (view: DataView) => Dimensions | null> = {
  'image/jpeg': ofJpeg,
  'image/png': ofPng,
  'image/webp': ofWebp,
};

/** Returns the size of a JPEG, PNG or WebP picture, or `null` for any other or a damaged file. */
export function dimensionsOf(bytes: Uint8Array): Dimensions | null {
  try {
    return READERS[mediaOf(bytes) ?? '']?.(new DataView(bytes.buffer, bytes.byteOffset, bytes.length)) ?? null;
  } catch {
    return null;
  }
}
