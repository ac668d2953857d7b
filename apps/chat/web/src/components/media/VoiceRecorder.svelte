<script lang="ts">
  import { getAbortSignal, tick, untrack } from 'svelte';
  import { formatDuration } from '../../lib/media/duration.ts';
  import { guardRecording } from '../../lib/media/unsent-recording.ts';
  import type { Recording } from '../../lib/media/voice.ts';
  import { sendFiles } from '../../state/actions.ts';
  import { getChat } from '../../state/context.ts';
  import { Microphone } from '../../state/media/microphone.svelte.ts';
  import type { Room } from '../../state/room.svelte.ts';
  import { Upload } from '../../state/upload.svelte.ts';
  import Icon from '../Icon.svelte';
  import Waveform from './Waveform.svelte';

  const chat = getChat();

  /** The composer's microphone button, and the bar that replaces its controls while recording. */
  let { room: given, canSend, onsend }: { room: Room; canSend: boolean; onsend: () => void } = $props();
  /** A recording can end after another room was opened, and still belongs to this one. */
  const room = untrack(() => given);
  const { composer } = room;
  const microphone = new Microphone();
  let startButton = $state<HTMLElement | null>(null);
  let isRecording = $derived(microphone.state === 'recording');
  /** Whether the user has acted on the recording, so that the focus should return to the button. */
  let isFinishing = false;

  $effect(() => () => microphone.stop(attach));
  $effect(() => {
    if (isRecording) {
      guardRecording(chat.device, getAbortSignal());
    }
  });
  $effect(() => {
    if (!isRecording && isFinishing) {
      isFinishing = false;
      void tick().then(() => startButton?.focus());
    }
  });

  /** Keeps an interrupted recording in the composer, where the user can send or remove it. */
  function attach(file: File, recording: Recording) {
    const upload = new Upload(chat, file, recording);
    guardRecording(chat.device, upload.signal);
    composer.attached = [...composer.attached, upload];
  }

  function send(file: File, recording: Recording) {
    // A draft from another device may have arrived meanwhile. It is not the recording's caption.
    const { draft } = composer;
    void sendFiles(chat, room, [new Upload(chat, file, recording)], '');
    composer.putBack(draft);
  }

  function finish(isSent: boolean) {
    isFinishing = true;
    microphone.stop(isSent ? send : null);
    if (isSent) {
      onsend();
    }
  }

  /** Stops recording when the bar is hidden, as it is while a phone shows the room list. */
  function watch(bar: HTMLElement) {
    const observer = new ResizeObserver(() => bar.clientWidth === 0 && microphone.stop(attach));
    observer.observe(bar);
    bar.querySelector<HTMLElement>('.send')?.focus();
    return () => observer.disconnect();
  }
  // Editing a message needs the text field.
  $effect(() => {
    if (composer.editing !== null) {
      untrack(() => microphone.stop(attach));
    }
  });
</script>

{#if microphone.errorText !== ''}
  <div class="tray problem">
    <p class="grow t13" role="alert">{microphone.errorText}</p>
    <button type="button" class="icon" aria-label="Dismiss" onclick={() => (microphone.errorText = '')}><Icon name="x" /></button>
  </div>
{/if}
{#if isRecording}
  <div class="recorder" role="group" aria-label="Recording a voice message" {@attach watch}>
    <button type="button" class="icon" aria-label="Discard the recording" onclick={() => finish(false)}>
      <Icon name="bin" />
    </button>
    <span class="t13 time" role="timer">Recording {formatDuration(microphone.elapsedMs)}</span>
    <Waveform levels={microphone.recent} played={1} />
    <button
      type="button"
      class={['send', { ready: canSend }]}
      aria-label="Send the recording"
      disabled={!canSend}
      onclick={() => finish(true)}
    >
      <Icon name="send" />
    </button>
  </div>
{:else if composer.text === '' && composer.editing === null}
  <button
    type="button"
    class="icon"
    aria-label="Record a voice message"
    disabled={!canSend}
    bind:this={startButton}
    onclick={() => microphone.start(attach)}
  >
    <Icon name="microphone" />
  </button>
{/if}

<style>
  .problem {
    order: -1;
  }
  .recorder {
    display: flex;
    align-items: center;
    gap: var(--s2);
    width: 100%;
  }
  .time {
    font-variant-numeric: tabular-nums;
  }
  :global(.composer:has(> .recorder) > :not(.recorder, .tray)) {
    display: none;
  }
</style>
