/** The photos that are attached to the draft or still uploading, as a strip shows them. */

import { isPicture, previewUrl } from '../../lib/media/files.ts';
import type { BlobUpload } from '../blobs.svelte.ts';
import type { Upload } from '../upload.svelte.ts';

/** Encoding a picture is slow, and a strip is updated far more often than its pictures change. */
const urls = new WeakMap<Uint8Array, string>();

/** A file that needs the user's attention does not count, because it must show its explanation. */
export function isUnsentPhoto({ isStuck, blob, type }: Upload): boolean {
  const media = blob?.outgoing.media;
  return !isStuck && (media === undefined ? type.startsWith('image/') : isPicture(media));
}

/** Returns the URL of a small picture of the file, or `''` while there is none. */
export function previewOf({ blob }: Upload): string {
  return blob?.thumbnail ?? '';
}

export function storedPreviewOf({ preview }: BlobUpload): string {
  const url = urls.get(preview) ?? (preview.length === 0 ? '' : previewUrl(preview));
  urls.set(preview, url);
  return url;
}
