/**
 * Records a stream in the first format that works. A browser may claim to support a format, and
 * report only after the start that its encoder refuses it.
 */

import { type Format, FORMATS } from './voice.ts';

/** An error this soon after the start is blamed on the format. A later one ends the recording. */
const STARTUP_MS = 2_000;

export const supportedFormats = () =>
  FORMATS.filter(({ type }) => 'MediaRecorder' in globalThis && MediaRecorder.isTypeSupported(type));

type Listener = {
  /** Called for each attempt, because the sound of a failed attempt is lost. */
  onStart(): void;
  /** Called once, with `null` if no format works. */
  onEnd(file: File | null): void;
};

export class Recorder {
  readonly #stream: MediaStream;
  readonly #listener: Listener;
  #current: MediaRecorder | null = null;
  #isStopped = false;

  constructor(stream: MediaStream, listener: Listener) {
    this.#stream = stream;
    this.#listener = listener;
  }

  start([format, ...others]: readonly Format[]): void {
    if (format === undefined) {
      this.#listener.onEnd(null);
      return;
    }
    const { type, extension, bitsPerSecond } = format;
    try {
      this.#current = new MediaRecorder(this.#stream, { mimeType: type, audioBitsPerSecond: bitsPerSecond });
      this.#current.start();
    } catch {
      this.start(others);
      return;
    }
    const recorder = this.#current;
    const startMs = performance.now();
    const parts = [] as Blob[];
    let errorMs = Infinity;
    recorder.ondataavailable = ({ data }) => parts.push(data);
    recorder.onerror = () => {
      errorMs = performance.now() - startMs;
      // The standard stops a recorder after an error, but not every browser does.
      if (recorder.state !== 'inactive') {
        recorder.stop();
      }
    };
    recorder.onstop = () => {
      const file = new File(parts, `Voice message.${extension}`, { type });
      if (errorMs < STARTUP_MS || (errorMs < Infinity && file.size === 0)) {
        this.start(this.#isStopped ? [] : others);
      } else {
        this.#listener.onEnd(file);
      }
    };
    this.#listener.onStart();
  }

  stop(): void {
    this.#isStopped = true;
    if (this.#current?.state === 'recording') {
      this.#current.stop();
    }
  }
}
