<script lang="ts">
  import { untrack } from 'svelte';
  import type { BlobDetails, FileReference } from '../../lib/chat/content.ts';
  import { escapeName } from '../../lib/text/escape.ts';
  import { formatDuration } from '../../lib/media/duration.ts';
  import { getChat } from '../../state/context.ts';
  import { AudioTrack } from '../../state/media/audio-track.svelte.ts';
  import { saveFile, saving } from '../../state/media/download.svelte.ts';
  import Icon from '../Icon.svelte';
  import FileRow from './FileRow.svelte';
  import Progress from './Progress.svelte';
  import Waveform from './Waveform.svelte';

  const chat = getChat();

  /** Plays a voice message or an audio file. Nothing is downloaded before the user presses Play. */
  type Props = { room: string; file: FileReference & { name: string }; blob: BlobDetails; isStop: boolean };
  let { room, file, blob, isStop }: Props = $props();
  const track = untrack(() => AudioTrack.of(chat, room, file));
  const { playback } = track;
  const { download } = playback;

  let { isPlaying, seconds, decodedSeconds } = $derived(track);
  let total = $derived(Number.isFinite(decodedSeconds) && decodedSeconds > 0 ? decodedSeconds : blob.durationMs / 1_000);
  let isVoice = $derived(blob.waveform.length > 0);
  let name = $derived(isVoice ? 'the voice message' : escapeName(file.name) || 'the audio file');
  let position = $derived(`${formatDuration(seconds * 1_000)} of ${formatDuration(total * 1_000)}`);
  let tabindex = $derived(isStop ? 0 : -1);
  let save = $derived(saving.get(file.file));
</script>

<div hidden {@attach track.attach}></div>
{#if playback.failure === 'unplayable'}
  <FileRow {room} {file} {isStop} />
  <p class="t12" role="alert">This browser cannot play this recording. Download it to play it in another app.</p>
{:else}
  <div class="player">
    <button class="toggle" {tabindex} aria-label="{isPlaying ? 'Pause' : 'Play'} {name}" onclick={() => track.toggle()}>
      <Icon name={isPlaying ? 'pause' : 'play'} />
    </button>
    <div class="grow">
      {#if !isVoice}<div class="t13 cut"><bdi>{name}</bdi></div>{/if}
      <div class="track">
        <Waveform levels={blob.waveform} played={seconds / total || 0} />
        <input
          type="range"
          step="any"
          max={total}
          value={seconds}
          {tabindex}
          aria-label="Position in {name}"
          aria-valuetext={position}
          oninput={({ currentTarget }) => track.seek(currentTarget.valueAsNumber)}
        />
      </div>
      {#if download.isRunning}
        <Progress label="Loading" done={download.receivedBytes} size={file.size} />
      {:else if playback.failure === 'interrupted'}
        <div class="t12" role="alert">This browser cannot play the rest. Play it again, or download it.</div>
      {:else if playback.failure !== null}
        <div class="t12" role="alert">Not loaded. Check your connection and press Play again.</div>
      {:else if total > 0}
        <div class="t12 dim">{isPlaying || seconds > 0 ? position : formatDuration(total * 1_000)}</div>
      {/if}
    </div>
    {#if !isVoice || playback.failure === 'interrupted'}
      <button
        class="icon"
        {tabindex}
        aria-label="Download {name}"
        disabled={save?.isRunning}
        onclick={() => saveFile(chat, room, file)}
      >
        <Icon name="save" />
      </button>
    {/if}
  </div>
  {#if save?.isRunning || save?.errorText}<FileRow {room} {file} {isStop} />{/if}
{/if}

<style>
  .player {
    display: flex;
    align-items: center;
    gap: var(--s3);
    width: 248px;
    max-width: 100%;
    margin: var(--s1) 0;
  }
  .toggle {
    display: grid;
    place-items: center;
    flex: none;
    width: 40px;
    height: 40px;
    border: 1px solid var(--accent);
    border-radius: 50%;
    color: var(--accent);
  }
  .toggle :global(.i) {
    fill: currentColor;
  }
  .track {
    position: relative;
    display: flex;
    border-radius: var(--r-s);
  }
  .track:has(:focus-visible) {
    outline: 2px solid var(--accent);
    outline-offset: 2px;
  }
  input {
    position: absolute;
    inset: calc(-1 * var(--s2)) 0;
    width: 100%;
    height: 40px;
    opacity: 0;
    cursor: pointer;
  }
</style>
