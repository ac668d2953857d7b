<script lang="ts">
  import { playableType } from '../../lib/blobs/media-types.ts';
  import type { BlobDetails, File, FileReference } from '../../lib/chat/content.ts';
  import { escapeName } from '../../lib/text/escape.ts';
  import { summaryOf } from '../../lib/media/duration.ts';
  import { getChat } from '../../state/context.ts';
  import Icon from '../Icon.svelte';
  import AudioPlayer from './AudioPlayer.svelte';
  import FileRow from './FileRow.svelte';

  const chat = getChat();

  /** A blob that is not a picture: a video, an audio file, or a file to download. */
  type Props = {
    room: string;
    author: string;
    file: FileReference & Pick<File, 'name' | 'width' | 'height'>;
    blob: BlobDetails;
    isStop: boolean;
    onplay: () => void;
  };
  let { room, author, file, blob, isStop, onplay }: Props = $props();
  /** Videos beyond these aspect ratios are cropped in the room. */
  const TALLEST = 3 / 4;
  const WIDEST = 2;
  const MAX_WIDTH = 248;
  const MAX_HEIGHT = 240;

  let type = $derived(playableType(file.media));
  let name = $derived(escapeName(file.name) || 'a file');
  let summary = $derived(summaryOf(file.size, blob.durationMs));
  let ratio = $derived(Math.min(WIDEST, Math.max(TALLEST, file.width / file.height || WIDEST)));
  let preview = $derived(blob.previewSize > 0 ? chat.attachments.picture(room, author, file).catch(() => '') : '');
</script>

{#if type === null}
  <FileRow {room} {file} {isStop} />
{:else if type.startsWith('audio/')}
  <AudioPlayer {room} {file} {blob} {isStop} />
{:else}
  <button
    class="pic"
    tabindex={isStop ? 0 : -1}
    style:width="{Math.round(Math.min(MAX_WIDTH, MAX_HEIGHT * ratio))}px"
    style:aspect-ratio={ratio}
    aria-label="Play the video: {name}, {summary}"
    onclick={onplay}
  >
    {#await preview then source}
      {#if source === ''}<span class="name t13 cut"><bdi>{name}</bdi></span>{:else}<img src={source} alt="" />{/if}
    {/await}
    <span class="play"><Icon name="play" /></span>
    <span class="summary t12">{summary}</span>
  </button>
{/if}

<style>
  .pic {
    position: relative;
  }
  .pic > * {
    position: absolute;
    inset: 0;
  }
  .name {
    padding: var(--s2);
    text-align: start;
  }
  .play,
  .summary {
    background: var(--raise);
    border-radius: var(--r-s);
  }
  .play {
    display: grid;
    place-items: center;
    width: 44px;
    height: 44px;
    margin: auto;
    border-radius: 50%;
    box-shadow: var(--shadow);
  }
  .play :global(.i) {
    fill: currentColor;
  }
  .summary {
    inset: auto auto var(--s2) var(--s2);
    padding: 2px 6px;
  }
</style>
