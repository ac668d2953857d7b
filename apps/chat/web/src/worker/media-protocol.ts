/** The URLs and messages with which a tab and the service worker stream audio and video. */

/** The directory of the media URLs, relative to the web app. No replica serves it. */
export const MEDIA_PATH = 'media-stream/';
/** Asks the worker to control the sending tab. The worker replies on the message's port. */
export const CLAIM = 'claim';

/**
 * Asks a tab for a file's bytes from `start` to before `end`. The tab replies on the message's port
 * with a non-empty prefix of them, or with `null` if the download failed.
 */
export type MediaRequest = { mediaToken: string; start: number; end: number };
