/** Pictures and small files in messages: their limits, their names, and what is pasted. */

export const MOST_FILE_BYTES = 1024 * 1024;
export const PIECE_BYTES = 61_440;
const MOST_NAME_CHARACTERS = 80;
/** What browsers draw and nothing else can hide in. */
const PICTURES = ['image/webp', 'image/jpeg', 'image/png', 'image/gif', 'image/avif'];
/** The endings that fit a kind of picture, the usual one first. */
const ENDINGS: Record<string, readonly string[]> = {
  'image/jpeg': ['jpg', 'jpeg', 'jfif'],
  'image/png': ['png', 'apng'],
  'image/gif': ['gif'],
  'image/webp': ['webp'],
  'image/avif': ['avif'],
  'image/heic': ['heic', 'heif', 'hif'],
};
/** The ending of a name, with the `.tar` of an archive. */
const ENDING = /(?<=.)(?:\.tar)?\.[a-z0-9]{1,10}$/i;
const PICTURE_ENDING = /\.(?:jpe?g|jfif|a?png|gif|webp|avif|hei[cf]|hif|tiff?|bmp|ico|jxl|dng)$/i;

/** A file as it is sent. */
export type Ready = {
  bytes: Uint8Array;
  file: string;
  size: number;
  name: string;
  media: string;
  width: number;
  height: number;
  key?: string;
};

export function isPicture(media: string): boolean {
  return PICTURES.includes(media);
}

export function sizeOf(bytes: number): string {
  return bytes < 1_000_000 ? `${Math.ceil(bytes / 1_000)} KB` : `${(bytes / 1_000_000).toFixed(1)} MB`;
}

/** The name with the ending that fits the contents. A long one is cut before its ending. */
export function fileName(given: string, media: string): string {
  const endings = ENDINGS[media];
  const isFitting = endings?.some((ending) => given.toLowerCase().endsWith(`.${ending}`)) ?? true;
  const name = isFitting ? given || 'file' : `${given.replace(PICTURE_ENDING, '') || 'picture'}.${endings?.[0]}`;
  const ending = ENDING.exec(name)?.[0] ?? '';
  const stem = Array.from(name.slice(0, name.length - ending.length));
  return stem.slice(0, MOST_NAME_CHARACTERS - ending.length).join('') + ending;
}

/**
 * Whether somebody who pastes means the text, and not the files beside it. Office programs add a
 * picture of what was copied. File managers add the files' names, and browsers a picture's address.
 */
export function isTextMeant(text: string, fileNames: readonly string[]): boolean {
  const isAboutFile = (line: string) =>
    /^(?:https?|file|blob|data):\S+$/.test(line) || fileNames.some((name) => line.endsWith(name));
  return text.split(/[\r\n]/).some((line) => line.trim() !== '' && !isAboutFile(line.trim()));
}

/** The picture's address. A page's policy lets it show what stands in the address itself. */
export function asAddress(bytes: Uint8Array, media: string): string {
  return `data:${media};base64,${btoa(asLetters(bytes))}`;
}

/** One letter for each byte. */
export function asLetters(bytes: Uint8Array): string {
  let text = '';
  for (let at = 0; at < bytes.length; at += 8_192) {
    text += String.fromCharCode(...bytes.subarray(at, at + 8_192));
  }
  return text;
}
