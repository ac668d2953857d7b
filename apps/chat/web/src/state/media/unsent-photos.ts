/** The photos that are attached to the draft or still uploading, as a strip shows them. */

import { isPicture, previewUrl, toDataUrl } from '../../lib/media/files.ts';
import type { BlobUpload } from '../blobs.svelte.ts';
import type { Upload } from '../upload.svelte.ts';

/** Encoding a picture is slow, and a strip is updated far more often than its pictures change. */
const urls = new WeakMap<Uint8Array, string>();

function urlOf(bytes: Uint8Array, encode: (bytes: Uint8Array) => string): string {
  const url = urls.get(bytes) ?? encode(bytes);
  urls.set(bytes, url);
  return url;
}

/** A file that needs the user's attention does not count, because it must show its explanation. */
export function isUnsentPhoto({ isStuck, blob, ready, type }: Upload): boolean {
  const media = blob?.outgoing.media ?? ready?.media;
  return !isStuck && (media === undefined ? type.startsWith('image/') : isPicture(media));
}

/** Returns the URL of a small picture of the file, or `''` while there is none. */
export function previewOf({ blob, ready }: Upload): string {
  return blob?.thumbnail ?? (ready === null ? '' : urlOf(ready.bytes, (bytes) => toDataUrl(bytes, ready.media)));
}

export function storedPreviewOf({ preview }: BlobUpload): string {
  return preview.length === 0 ? '' : urlOf(preview, previewUrl);
}
