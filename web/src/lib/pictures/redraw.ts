/** A picture drawn anew: small enough to be sent, upright, and with nothing but its pixels. */

import { MOST_FILE_BYTES } from '../files.ts';

/** What one screenful of a picture may take. A long screenshot has several. */
const [MOST_PIXELS, MOST_BYTES] = [1_600 * 1_200, 256 * 1024];
/** WebP has no longer side. */
const MOST_SIDE = 16_383;
const QUALITY = 0.8;
/** What does not fit after so many steps of a fifth is given up. */
const MOST_STEPS = 10;

export type Drawn = { bytes: Uint8Array; media: string; width: number; height: number };

/** By how much a picture is scaled at first, and how many bytes it may have. */
export function allowance(width: number, height: number): { scale: number; mostBytes: number } {
  const [long, short] = [Math.max(width, height), Math.min(width, height)];
  const screens = Math.max(1, Math.min(long / short / 2.5, MOST_FILE_BYTES / MOST_BYTES));
  const scale = Math.min(1, Math.sqrt((screens * MOST_PIXELS) / (width * height)), MOST_SIDE / long);
  return { scale, mostBytes: screens * MOST_BYTES };
}

function sheet(width: number, height: number): CanvasRenderingContext2D {
  const context = Object.assign(document.createElement('canvas'), { width, height }).getContext('2d');
  if (context === null) {
    throw new Error('this browser draws no pictures now');
  }
  return context;
}

/**
 * Whether the browser gives back what was drawn. One that hides what it is gives stripes or white
 * instead. Others change the lowest bits, which nobody sees.
 */
export function isCanvasTrue(): boolean {
  const colour = [200, 100, 50, 255];
  try {
    const context = sheet(8, 8);
    context.fillStyle = `rgb(${colour.slice(0, 3).join()})`;
    context.fillRect(0, 0, 8, 8);
    return context.getImageData(0, 0, 8, 8).data.every((value, at) => Math.abs(value - (colour[at % 4] ?? 0)) < 8);
  } catch {
    return false;
  }
}

function encoded({ canvas }: CanvasRenderingContext2D, media: string): Promise<Blob | null> {
  return new Promise((resolve) => canvas.toBlob(resolve, media, QUALITY));
}

/** `null` if it does not become small enough. `isPhoto` says that no part of it is transparent. */
export async function redrawn(picture: ImageBitmap, isPhoto: boolean): Promise<Drawn | null> {
  // Safari writes no WebP. PNG keeps a drawing sharp and transparent, and JPEG makes all else fit.
  const hasWebp = (await encoded(sheet(1, 1), 'image/webp'))?.type === 'image/webp';
  const formats = hasWebp ? ['image/webp'] : isPhoto ? ['image/jpeg'] : ['image/png', 'image/jpeg'];
  const { scale, mostBytes } = allowance(picture.width, picture.height);
  for (let step = 0; step < MOST_STEPS; step += 1) {
    const scaled = (side: number) => Math.max(1, Math.round(side * scale * 0.8 ** step));
    const [width, height] = [scaled(picture.width), scaled(picture.height)];
    for (const format of formats) {
      const context = sheet(width, height);
      if (format === 'image/jpeg') {
        // What is transparent would be black.
        context.fillStyle = 'white';
        context.fillRect(0, 0, width, height);
      }
      context.imageSmoothingQuality = 'high';
      context.drawImage(picture, 0, 0, width, height);
      const blob = await encoded(context, format);
      // Phones have little memory for canvases, and free it late.
      context.canvas.width = 0;
      if (blob !== null && blob.size <= mostBytes) {
        return { bytes: new Uint8Array(await blob.arrayBuffer()), media: blob.type, width, height };
      }
    }
  }
  return null;
}
