<script lang="ts">
  import { untrack } from 'svelte';
  import { escapeName } from '../../lib/text/escape.ts';
  import { clock, dayName } from '../../lib/text/times.ts';
  import { getChat } from '../../state/context.ts';
  import { saveFile, saving } from '../../state/media/download.svelte.ts';
  import { Playback } from '../../state/media/playback.svelte.ts';
  import type { Room } from '../../state/room.svelte.ts';
  import { view } from '../../state/view.svelte.ts';
  import Icon from '../Icon.svelte';
  import FileRow from './FileRow.svelte';
  import Progress from './Progress.svelte';

  /** WebKit may report a video's size only after it has started to play. */
  const FIRST_FRAME_S = 1;

  const chat = getChat();
  const owner = view.dialog;

  /** Plays a message's video with the browser's own controls. */
  let { room, index }: { room: Room; index: number } = $props();
  let item = $derived(room.entries.item(index));
  let file = $derived(item?.kind === 'message' ? item.file : null);
  const playback = untrack(() => file && new Playback(chat, room.name, file));
  let dialog = $state<HTMLDialogElement | null>(null);
  let video = $state<HTMLVideoElement | null>(null);
  let poster = $state<string>();
  let lacksFrames = $state(false);

  $effect(() => {
    dialog?.showModal();
    untrack(() => {
      video?.focus();
      play();
      if (item !== undefined && file?.blob?.previewSize) {
        chat.attachments.picture(room.name, item.key, file).then(
          (url) => (poster = url),
          () => undefined,
        );
      }
    });
    return () => playback?.close();
  });
  // Close the viewer if the video's message was deleted.
  $effect(() => {
    if (file === null) {
      view.dismiss();
    }
  });

  function play() {
    if (video !== null) {
      void playback?.play(video, video.currentTime);
    }
  }

  /**
   * A browser that cannot decode the frames may still play the sound, and report no error. On a
   * busy device the first frame may just be late, so the video keeps playing beside the notice.
   */
  function checkFrames() {
    lacksFrames = video?.videoWidth === 0 && (video.currentTime >= FIRST_FRAME_S || video.ended);
  }
</script>

<dialog class="viewer" aria-labelledby="video-title" tabindex="-1" bind:this={dialog} onclose={() => view.closed(owner)}>
  {#if item !== undefined && file !== null && playback !== null}
    {const { failure, download } = $derived(playback)}
    {const isUnplayable = $derived(failure === 'unplayable' || (failure === null && lacksFrames))}
    {const isInterrupted = $derived(failure === 'interrupted')}
    {const save = $derived(saving.get(file.file))}
    <div class="bar">
      <button class="icon" aria-label="Back to the room" onclick={() => view.dismiss()}><Icon name="back" /></button>
      <div class="grow">
        <h2 id="video-title" class="cut"><bdi>{chat.people.shown(item.key, item.author)}</bdi></h2>
        <p class="t12 dim">{dayName(item.timeUs)} at {clock(item.timeUs)}</p>
      </div>
      <button class="icon" aria-label="Save the video" disabled={save?.isRunning} onclick={() => saveFile(chat, room.name, file)}>
        <Icon name="save" />
      </button>
    </div>
    <video
      controls
      playsinline
      preload="metadata"
      {poster}
      hidden={failure !== null && !isInterrupted}
      aria-label={escapeName(file.name) || 'Video'}
      bind:this={video}
      ontimeupdate={checkFrames}
      onresize={checkFrames}
    ></video>
    <div class={['outcome', { empty: failure !== null && !isInterrupted }]}>
      {#if isUnplayable}
        <p role="alert">This browser cannot play this video. Download it to play it in another app.</p>
      {:else if isInterrupted}
        <p role="alert">This browser cannot play the rest of this video. Save it to play it in another app.</p>
        <button class="btn" onclick={() => video && playback.play(video)}>Play again</button>
      {:else if failure === 'unavailable'}
        <p role="alert">The video could not be loaded. Check your connection.</p>
        <button class="btn" onclick={play}>Try again</button>
      {:else if download.isRunning}
        <Progress label="Loading" done={download.receivedBytes} size={file.size} />
      {/if}
      {#if isUnplayable || save?.isRunning || save?.errorText}<FileRow room={room.name} {file} />{/if}
    </div>
  {/if}
</dialog>

<style>
  video {
    flex: 1;
    width: 100%;
    min-height: 0;
    outline-offset: -2px;
  }
  .outcome {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    justify-items: center;
  }
  .outcome:has(> :global(*)) {
    padding: var(--s4);
  }
</style>
