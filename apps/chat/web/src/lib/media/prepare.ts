/** Prepares a selected file for upload as a blob. This module is loaded on demand. */

import { fileName, isPicture, MAX_FILE_BYTES, previewUrl } from './files.ts';
import { allowance, type Drawn, fullSize } from '../pictures/redraw.ts';
import { openPicture, type SelectedPicture } from '../pictures/selected.ts';
import { withoutLocation } from './location.ts';
import { type Measurements, measure } from './measure.ts';
import type { Recording } from './voice.ts';

type Outgoing = Measurements & { data: Blob; name: string; media: string; waveform: Uint8Array };

export type PreparedBlob = {
  outgoing: Outgoing;
  /** If the preparation changed the file, the two versions between which the user can choose. */
  versions: { cleaned: Outgoing; original: Outgoing } | null;
  /** The URL of a small picture for the composer, or `''`. */
  thumbnail: string;
  /** True if the file may contain location data that could not be removed. */
  mayRevealLocation: boolean;
  /** True if only the still picture of a motion photo is left. */
  isVideoRemoved?: boolean;
};

const NONE = new Uint8Array();
const MAX_MEDIA_TYPE_LENGTH = 120;

/** `recording` describes a voice message. */
export async function prepareBlob(file: File, recording?: Recording): Promise<PreparedBlob> {
  const picture = await openPicture(file);
  if (picture !== null) {
    return preparePicture(file, picture).finally(picture.close);
  }
  const details = recording === undefined ? await measure(file) : { preview: NONE, width: 0, height: 0, ...recording };
  const media = file.type.slice(0, MAX_MEDIA_TYPE_LENGTH);
  const cleaned = recording === undefined ? await withoutLocation(file) : file;
  const outgoing = { data: cleaned ?? file, name: fileName(file.name, media), media, waveform: NONE, ...details };
  return {
    outgoing,
    versions: outgoing.data === file ? null : { cleaned: outgoing, original: { ...outgoing, data: file } },
    thumbnail: details.preview.length === 0 ? '' : previewUrl(details.preview),
    mayRevealLocation: cleaned === null,
  };
}

/** Keeps the original pixels, unless only re-encoding them removes the picture's metadata. */
async function preparePicture(file: File, picture: SelectedPicture): Promise<PreparedBlob> {
  const { isMoving, mayRevealLocation, redraw } = picture;
  const copy = mayRevealLocation && !isMoving ? await redraw(fullSize) : null;
  const { bytes, media } = copy ?? picture.original;
  const preview = (needsPreview(copy ?? picture.original, isMoving) ? await redraw() : null)?.bytes ?? NONE;
  const shown = preview.length === 0 && isPicture(media) && bytes.length <= MAX_FILE_BYTES ? bytes : preview;
  const describe = (data: Blob, { media, width, height }: Drawn): Outgoing => {
    return { data, preview, name: fileName(file.name, media), media, width, height, durationMs: 0, waveform: NONE };
  };
  const outgoing = describe(new Blob([bytes as BlobPart]), copy ?? picture.original);
  const isChanged = copy !== null || bytes.length < file.size;
  return {
    outgoing,
    versions: isChanged ? { cleaned: outgoing, original: describe(file, picture.original) } : null,
    thumbnail: shown.length === 0 ? '' : previewUrl(shown),
    mayRevealLocation: mayRevealLocation && copy === null,
    isVideoRemoved: picture.hasVideo && (!mayRevealLocation || copy !== null),
  };
}

/** A small picture is its own preview. Animations may be larger, because a preview is still. */
export function needsPreview({ bytes, width, height }: Drawn, isMoving: boolean): boolean {
  const { scale, maxBytes } = allowance(width, height);
  return width > 0 && (isMoving ? bytes.length > MAX_FILE_BYTES : scale < 1 || bytes.length > maxBytes);
}
