/** Reads a picture that the user has selected, and removes its metadata where that is possible. */

import { isPicture } from '../media/files.ts';
import { hasAppendedVideo, isAnimatedAvif, mediaOf, stripped } from './formats.ts';
import { type allowance, type Drawn, isCanvasAccurate, redrawn } from './redraw.ts';

/** The largest width or height that fits in a message's two-byte fields. */
export const MAX_STATED_SIDE = 0xffff;

export type SelectedPicture = {
  /** The original pixels. The width and height are 0 if browsers cannot display them. */
  original: Drawn;
  isMoving: boolean;
  /** True for a motion photo. Its video is removed together with the metadata. */
  hasVideo: boolean;
  /** True if `original` could not be checked, so that it may contain a location. */
  mayRevealLocation: boolean;
  /** Re-encodes the first frame, by default as a reduced copy. Returns `null` on failure. */
  redraw: (limit?: typeof allowance) => Promise<Drawn | null>;
  /** Frees the decoded pixels. */
  close: () => void;
};

/** Returns `null` if the file is not a picture. SVG is not one, because it can contain scripts. */
export async function openPicture(file: File): Promise<SelectedPicture | null> {
  const kind = mediaOf(new Uint8Array(await file.slice(0, 64).arrayBuffer()));
  if (kind === null && (!file.type.startsWith('image/') || file.type === 'image/svg+xml' || file.size === 0)) {
    return null;
  }
  const given = new Uint8Array(await file.arrayBuffer());
  const bare = stripped(given);
  const isMoving = bare?.isMoving ?? isAnimatedAvif(given);
  const bitmap = await createImageBitmap(file).catch(() => null);
  const bytes = bare?.bytes ?? given;
  const media = kind ?? 'application/octet-stream';
  const isShown = bitmap !== null && isPicture(media) && Math.max(bitmap.width, bitmap.height) <= MAX_STATED_SIDE;
  const isPhoto = kind === 'image/jpeg' || kind === 'image/heic';
  return {
    original: { bytes, media, width: isShown ? bitmap.width : 0, height: isShown ? bitmap.height : 0 },
    isMoving,
    hasVideo: hasAppendedVideo(given),
    mayRevealLocation: bare === null,
    redraw: async (limit) => (bitmap !== null && isCanvasAccurate() ? redrawn(bitmap, isPhoto, limit).catch(() => null) : null),
    close: () => bitmap?.close(),
  };
}
