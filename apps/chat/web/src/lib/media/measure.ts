/** Finds the duration of a video or audio file, and a video's dimensions and preview frame. */

import { playableType } from '../blobs/media-types.ts';
import { isCanvasAccurate, redrawn } from '../pictures/redraw.ts';
import { MAX_STATED_SIDE } from '../pictures/selected.ts';

/** Whatever the browser cannot determine is 0 or empty. */
export type Measurements = { preview: Uint8Array; width: number; height: number; durationMs: number };

/** Some browsers report neither success nor failure for a file that they cannot decode. */
const TIMEOUT_MS = 10_000;
/** The time of the preview frame. Videos often begin with black frames. */
const PREVIEW_SECONDS = 0.5;
/** The longest duration that fits in a message's four-byte field. */
const MAX_DURATION_MS = 0xffff_ffff;

export async function measure(file: File): Promise<Measurements> {
  const found: Measurements = { preview: new Uint8Array(), width: 0, height: 0, durationMs: 0 };
  if (playableType(file.type) === null) {
    return found;
  }
  const url = URL.createObjectURL(file);
  // With `preload` set to `auto`, WebKitGTK usually fails to decode a local file.
  const video = Object.assign(document.createElement('video'), { muted: true, playsInline: true, preload: 'metadata', src: url });
  try {
    await next(video, 'loadedmetadata');
    const { duration } = video;
    found.durationMs = duration * 1_000 <= MAX_DURATION_MS ? Math.round(duration * 1_000) : 0;
    if (file.type.startsWith('video/') && Math.max(video.videoWidth, video.videoHeight) <= MAX_STATED_SIDE) {
      found.width = video.videoWidth;
      found.height = video.videoHeight;
      video.currentTime = Math.min(PREVIEW_SECONDS, duration / 2);
      await next(video, 'seeked');
      // WebKit may know the size only after it has decoded a frame.
      const { videoWidth: width, videoHeight: height } = video;
      if (width > 0 && Math.max(width, height) <= MAX_STATED_SIDE) {
        found.width = video.width = width;
        found.height = video.height = height;
        found.preview = (isCanvasAccurate() ? await redrawn(video, true) : null)?.bytes ?? found.preview;
      }
    }
  } catch {
    // The file is sent anyway, because the recipients' browsers may be able to play it.
  } finally {
    video.removeAttribute('src');
    video.load();
    URL.revokeObjectURL(url);
  }
  return found;
}

function next(video: HTMLVideoElement, event: string): Promise<unknown> {
  return new Promise((resolve, reject) => {
    video.addEventListener(event, resolve, { once: true });
    video.addEventListener('error', reject, { once: true });
    setTimeout(reject, TIMEOUT_MS);
  });
}
