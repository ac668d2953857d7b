/** Records one voice message at a time, and holds the microphone only while it does. */

import { takeAudioFocus } from '../../lib/media/audio-focus.ts';
import { Recorder, supportedFormats } from '../../lib/media/recorder.ts';
import { BARS, explainMicrophoneError, type Recording, waveformOf } from '../../lib/media/voice.ts';

/** The interval at which the level is measured. */
const SAMPLE_MS = 100;
const CANNOT_RECORD = 'This browser cannot record voice messages. Attach an audio file instead.';

type OnFinish = (file: File, recording: Recording) => void;

export class Microphone {
  /** In the state `asking`, the browser is asking the user for permission. */
  state = $state<'idle' | 'asking' | 'recording'>('idle');
  errorText = $state('');
  elapsedMs = $state(0);
  /** The waveform of the last few seconds. */
  recent = $state.raw<Uint8Array>(new Uint8Array());
  #recorder: Recorder | null = null;
  #onFinish: OnFinish | null = null;

  /** `onInterrupt` receives the recording if it ends by itself, as when a headset is unplugged. */
  async start(onInterrupt: OnFinish): Promise<void> {
    if (!isSecureContext) {
      this.errorText = 'Browsers allow the microphone only over HTTPS. Open the chat at an https:// address.';
    } else if (supportedFormats().length === 0) {
      this.errorText = CANNOT_RECORD;
    } else if (this.state === 'idle') {
      this.state = 'asking';
      this.errorText = '';
      this.#onFinish = onInterrupt;
      let stream: MediaStream | undefined;
      try {
        stream = await navigator.mediaDevices.getUserMedia({ audio: true });
        this.#record(stream);
      } catch (error) {
        release(stream);
        this.state = 'idle';
        this.errorText = explainMicrophoneError(error);
      }
    }
  }

  /** Ends the recording and passes it to `onFinish`. Without one, the recording is discarded. */
  stop(onFinish: OnFinish | null): void {
    if (this.state === 'asking') {
      this.#onFinish = null;
    } else if (this.#recorder !== null) {
      this.#onFinish = onFinish;
      this.#recorder.stop();
      this.#recorder = null;
    }
  }

  /** Ends the recording because something is being played. It goes to `onInterrupt`. */
  interrupt(): void {
    this.stop(this.#onFinish);
  }

  #record(stream: MediaStream): void {
    if (this.#onFinish === null) {
      // The user left the room while the browser was asking.
      release(stream);
      this.state = 'idle';
      return;
    }
    takeAudioFocus(this);
    const meter = levelMeter(stream);
    let startMs = 0;
    let levels = [] as number[];
    const timer = setInterval(() => {
      levels.push(meter.read());
      this.elapsedMs = performance.now() - startMs;
      this.recent = waveformOf([...Array<number>(BARS).fill(0), ...levels.slice(-BARS)].slice(-BARS));
    }, SAMPLE_MS);
    const onEnd = (file: File | null) => {
      clearInterval(timer);
      meter.close();
      release(stream);
      this.state = 'idle';
      this.#recorder = null;
      if (file !== null && file.size > 0) {
        this.#onFinish?.(file, { durationMs: Math.round(performance.now() - startMs), waveform: waveformOf(levels) });
      } else if (this.#onFinish !== null) {
        this.errorText = file === null ? CANNOT_RECORD : 'Nothing was recorded. Try again, and speak before you press Send.';
      }
    };
    const onStart = () => {
      startMs = performance.now();
      levels = [];
    };
    const recorder = new Recorder(stream, { onStart, onEnd });
    this.state = 'recording';
    this.#recorder = recorder;
    this.elapsedMs = 0;
    this.recent = new Uint8Array();
    recorder.start(supportedFormats());
  }
}

const release = (stream?: MediaStream) => stream?.getTracks().forEach((track) => track.stop());

/** `read` returns the stream's current peak level, from 0 to 1. */
function levelMeter(stream: MediaStream): { read: () => number; close: () => void } {
  const context = new AudioContext();
  const analyser = new AnalyserNode(context, { fftSize: 4_096 });
  const samples = new Float32Array(analyser.fftSize);
  context.createMediaStreamSource(stream).connect(analyser);
  return {
    read() {
      analyser.getFloatTimeDomainData(samples);
      return samples.reduce((peak, sample) => Math.max(peak, Math.abs(sample)), 0);
    },
    close: () => void context.close(),
  };
}
