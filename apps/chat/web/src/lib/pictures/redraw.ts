/**
 * Re-encodes a picture through a canvas, so that it is small enough, upright and free of metadata.
 */

import { MAX_FILE_BYTES } from '../media/files.ts';

/**
 * The pixel and byte budget for one screenful of a picture. A long screenshot counts as several.
 */
const MAX_PIXELS = 1_600 * 1_200;
const MAX_BYTES = 256 * 1024;
/** The maximum width or height of a WebP image. */
const MAX_SIDE = 16_383;
/** Safari on iOS cannot create a much larger canvas. */
const MAX_CANVAS_PIXELS = 16_000_000;
const QUALITY = 0.8;
/** The maximum number of attempts. Each attempt scales the picture down by another 20%. */
const MAX_STEPS = 10;

export type Drawn = { bytes: Uint8Array; media: string; width: number; height: number };

/** A picture's initial scale factor and its byte budget. */
export type Allowance = { scale: number; maxBytes: number };

/** The part of a picture that is kept. */
export type Region = { x: number; y: number; width: number; height: number };

/** Returns the allowance of a reduced copy. */
export function allowance(width: number, height: number): Allowance {
  const long = Math.max(width, height);
  const short = Math.min(width, height);
  const screens = Math.max(1, Math.min(long / short / 2.5, MAX_FILE_BYTES / MAX_BYTES));
  const scale = Math.min(1, Math.sqrt((screens * MAX_PIXELS) / (width * height)), MAX_SIDE / long);
  return { scale, maxBytes: screens * MAX_BYTES };
}

/** Returns the allowance of a copy that is as large as a canvas can be. */
export function fullSize(width: number, height: number): Allowance {
  const scale = Math.min(1, Math.sqrt(MAX_CANVAS_PIXELS / (width * height)), MAX_SIDE / Math.max(width, height));
  return { scale, maxBytes: Infinity };
}

function sheet(width: number, height: number): CanvasRenderingContext2D {
  const context = Object.assign(document.createElement('canvas'), { width, height }).getContext('2d');
  if (context === null) {
    throw new Error('this browser could not process the picture. Reload the page and try again');
  }
  return context;
}

/**
 * Returns true if the canvas can be read back correctly. Browsers with fingerprinting protection
 * may return stripes or white instead. Invisible noise in the lowest bits is tolerated.
 */
export function isCanvasAccurate(): boolean {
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

/**
 * Re-encodes a picture or a video's current frame, or returns `null` if it stays too large.
 * `isPhoto` means that the picture has no transparency. `region` crops it.
 */
export async function redrawn(
  picture: ImageBitmap | HTMLVideoElement,
  isPhoto: boolean,
  limit = allowance,
  region?: Region,
): Promise<Drawn | null> {
  // Safari cannot encode WebP. There, PNG keeps drawings sharp and transparent, and JPEG is the
  // smaller fallback.
  const hasWebp = (await encoded(sheet(1, 1), 'image/webp'))?.type === 'image/webp';
  const formats = hasWebp ? ['image/webp'] : isPhoto ? ['image/jpeg'] : ['image/png', 'image/jpeg'];
  const kept = region ?? picture;
  const { scale, maxBytes } = limit(kept.width, kept.height);
  for (let step = 0; step < MAX_STEPS; step += 1) {
    const scaled = (side: number) => Math.max(1, Math.round(side * scale * 0.8 ** step));
    const width = scaled(kept.width);
    const height = scaled(kept.height);
    for (const format of formats) {
      const context = sheet(width, height);
      if (format === 'image/jpeg') {
        // Draw a white background, because transparent pixels would turn black in a JPEG.
        context.fillStyle = 'white';
        context.fillRect(0, 0, width, height);
      }
      context.imageSmoothingQuality = 'high';
      if (region === undefined) {
        context.drawImage(picture, 0, 0, width, height);
      } else {
        context.drawImage(picture, region.x, region.y, region.width, region.height, 0, 0, width, height);
      }
      const blob = await encoded(context, format);
      // Release the canvas now, because phones have little canvas memory and free it late.
      context.canvas.width = 0;
      if (blob !== null && blob.size <= maxBytes) {
        return { bytes: new Uint8Array(await blob.arrayBuffer()), media: blob.type, width, height };
      }
    }
  }
  return null;
}
