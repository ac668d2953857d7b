/** Size limits, file names and paste handling for pictures and other attachments. */

/** The size up to which a picture needs no preview. No file in the log is larger. */
export const MAX_FILE_BYTES = 1024 * 1024;
export const MAX_BLOB_FILE_BYTES = 100 * 1024 * 1024;
const MAX_NAME_CHARACTERS = 80;
/** The media types that are displayed inline, because they cannot contain active content. */
const PICTURES = ['image/webp', 'image/jpeg', 'image/png', 'image/gif', 'image/avif'];
/** The file extensions for each picture type, with the usual one first. */
const ENDINGS: Record<string, readonly string[]> = {
  'image/jpeg': ['jpg', 'jpeg', 'jfif'],
  'image/png': ['png', 'apng'],
  'image/gif': ['gif'],
  'image/webp': ['webp'],
  'image/avif': ['avif'],
  'image/heic': ['heic', 'heif', 'hif'],
};
/** Matches a file extension, including the `.tar` of a compressed archive. */
const ENDING = /(?<=.)(?:\.tar)?\.[a-z0-9]{1,10}$/i;
const PICTURE_ENDING = /\.(?:jpe?g|jfif|a?png|gif|webp|avif|hei[cf]|hif|tiff?|bmp|ico|jxl|dng)$/i;

export function isPicture(media: string): boolean {
  return PICTURES.includes(media);
}

export function formatSize(bytes: number): string {
  return bytes < 1_000_000 ? `${Math.ceil(bytes / 1_000)} KB` : `${(bytes / 1_000_000).toFixed(1)} MB`;
}

/**
 * Returns the file name with an extension that matches the media type. A long name is truncated
 * before its extension.
 */
export function fileName(given: string, media: string): string {
  const endings = ENDINGS[media];
  const isFitting = endings?.some((ending) => given.toLowerCase().endsWith(`.${ending}`)) ?? true;
  const name = isFitting ? given || 'file' : `${given.replace(PICTURE_ENDING, '') || 'picture'}.${endings?.[0]}`;
  const ending = ENDING.exec(name)?.[0] ?? '';
  const stem = Array.from(name.slice(0, name.length - ending.length));
  return stem.slice(0, MAX_NAME_CHARACTERS - ending.length).join('') + ending;
}

/**
 * Returns true if a paste that contains both text and files should insert the text. Office programs
 * add a picture of copied text, whereas file managers add the names of copied files and browsers
 * add the URL of a copied picture.
 */
export function prefersPastedText(text: string, fileNames: readonly string[]): boolean {
  const isAboutFile = (line: string) =>
    /^(?:https?|file|blob|data):\S+$/.test(line) || fileNames.some((name) => line.endsWith(name));
  return text.split(/[\r\n]/).some((line) => line.trim() !== '' && !isAboutFile(line.trim()));
}

/** Returns a `data:` URL for a picture, which the content security policy allows. */
export function toDataUrl(bytes: Uint8Array, media: string): string {
  return `data:${media};base64,${btoa(asLetters(bytes))}`;
}

/**
 * Returns a `data:` URL for a preview. Browsers detect a picture's real format from its bytes, but
 * never treat it as SVG unless the URL says so.
 */
export const previewUrl = (bytes: Uint8Array) => toDataUrl(bytes, 'image/jpeg');

/** Returns true if a picture is shown before the user opens it, which needs a small download. */
export function loadsByItself({ size, blob }: { size: number; blob?: { previewSize: number } }): boolean {
  return size <= MAX_FILE_BYTES || blob?.previewSize !== 0;
}

/** Converts bytes to a string with one character per byte. */
export function asLetters(bytes: Uint8Array): string {
  let text = '';
  for (let at = 0; at < bytes.length; at += 8_192) {
    text += String.fromCharCode(...bytes.subarray(at, at + 8_192));
  }
  return text;
}
