/**
 * Stores the items that another app has shared, until the user chooses a room or discards them. Any
 * website can post to the share target, so there is only one draft, with a limited size and age.
 */

import { baseUrl } from 'outvote-client/browser';
import { scoped } from '../storage/scope.ts';

export const MAX_SHARED_FILES = 10;
export const MAX_SHARED_BYTES = 128 * 1024 * 1024;
const MAX_TEXT_LENGTH = 16 * 1024;
const MAX_AGE_MS = 3_600_000;

/** If `isTooLarge` is true, the shared items were refused and the rest is empty. */
export type Share = { text: string; files: File[]; isTooLarge: boolean };

export const TOO_LARGE: Share = { text: '', files: [], isTooLarge: true };

const cacheName = () => scoped('outvote.share');
/** The `action` of `share_target` in `manifest.json`. */
export const shareUrl = () => `${baseUrl()}/share`;

/** Reads the form fields that `share_target` in `manifest.json` names. */
export function shareOf(form: FormData): Share {
  const [title = '', body = '', url = ''] = ['title', 'text', 'url'].map((name) => {
    const value = form.get(name);
    return typeof value === 'string' ? value.replaceAll('\r\n', '\n').trim() : '';
  });
  // A form without files sends one entry without a name or content.
  const files = form.getAll('files').filter((one): one is File => typeof one !== 'string' && (one.name !== '' || one.size > 0));
  // Apps often repeat the title or the link in the text, or use a file's name as the title.
  const isRepeated = body.includes(title) || files.some(({ name }) => name === title);
  const text = [isRepeated ? '' : title, body, body.includes(url) ? '' : url].filter(Boolean).join('\n');
  return files.length > MAX_SHARED_FILES || text.length > MAX_TEXT_LENGTH ? TOO_LARGE : { text, files, isTooLarge: false };
}

/** Replaces the draft. */
export async function saveShare({ text, files, isTooLarge }: Share): Promise<void> {
  const form = new FormData();
  form.set('text', text);
  form.set('time', String(Date.now()));
  form.set('too-large', String(isTooLarge));
  files.forEach((file) => form.append('files', file));
  await deleteShare();
  await (await caches.open(cacheName())).put(shareUrl(), new Response(form));
}

/** Returns the draft, or `null` if there is none. An expired draft is deleted. */
export async function readShare(): Promise<Share | null> {
  try {
    const form = await (await caches.match(shareUrl(), { cacheName: cacheName() }))?.formData();
    if (form !== undefined && Date.now() - Number(form.get('time')) > MAX_AGE_MS) {
      await deleteShare();
    } else if (form !== undefined) {
      return form.get('too-large') === 'true' ? TOO_LARGE : shareOf(form);
    }
  } catch {
    // The browser has no cache storage, as over plain HTTP.
  }
  return null;
}

export async function deleteShare(): Promise<void> {
  try {
    await caches.delete(cacheName());
  } catch {
    // The browser has no cache storage, so there is no draft.
  }
}
