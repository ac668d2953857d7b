<script lang="ts">
  import type { File } from '../lib/chat/content.ts';
  import { escapeName } from '../lib/text/escape.ts';
  import { fileName, isPicture, formatSize, loadsByItself } from '../lib/media/files.ts';
  import { saveBytes } from '../lib/browser/save.ts';
  import { getChat } from '../state/context.ts';
  import { lazy } from '../state/lazy.svelte.ts';
  import type { Room } from '../state/room.svelte.ts';
  import Icon from './Icon.svelte';

  const chat = getChat();

  type Props = {
    room: Room;
    author: string;
    file: Omit<File, 'kind' | 'text' | 'reply' | 'originalTimeUs'>;
    isStop?: boolean;
    /** Whether an album decides the picture's size. */
    isTile?: boolean;
    onopen?: (viewer: 'picture' | 'video') => void;
  };
  let { room, author, file, isStop = true, isTile = false, onopen }: Props = $props();
  const MAX_WIDTH = 248;
  const MAX_HEIGHT = 240;
  /**
   * The minimum width. A tall screenshot is cropped to its top instead of shrinking to a thin
   * strip.
   */
  const LEAST_WIDTH = 120;

  let isShown = $derived(isPicture(file.media) && file.width > 0 && file.height > 0);
  let scale = $derived(Math.min(1, MAX_WIDTH / file.width, MAX_HEIGHT / file.height));
  let width = $derived(Math.max(file.width * scale, Math.min(file.width, LEAST_WIDTH)));
  let source = $derived(isShown && loadsByItself(file) ? chat.attachments.picture(room.name, author, file) : null);
  let name = $derived(escapeName(file.name) || 'a file');
  let errorText = $state('');

  async function save() {
    try {
      errorText = '';
      saveBytes(await chat.attachments.bytes(room.name, author, file), fileName(file.name, file.media));
    } catch (error) {
      errorText = error instanceof Error ? error.message : String(error);
    }
  }
</script>

{#if isShown}
  <button
    class="pic"
    tabindex={isStop ? 0 : -1}
    style:width={isTile ? null : `${Math.round(width)}px`}
    style:height={isTile ? null : `${Math.round(Math.min(MAX_HEIGHT, (file.height * width) / file.width))}px`}
    aria-label="Open the picture: {name}"
    onclick={() => onopen?.('picture')}
  >
    {#await source then data}{#if data !== null}<img src={data} alt="" />{:else}<span class="t13">
          {formatSize(file.size)} · Open
        </span>{/if}{:catch}<span class="t12 dim"> Picture unavailable </span>{/await}
  </button>
{:else if file.blob !== undefined && lazy.parts !== null}
  <lazy.parts.BlobAttachment room={room.name} {author} {file} blob={file.blob} {isStop} onplay={() => onopen?.('video')} />
{:else}
  <button class="paper" tabindex={isStop ? 0 : -1} onclick={save}>
    <Icon name="file" /><span class="grow">
      <span class="cut"><bdi>{name}</bdi></span><br /><span class="t12 dim">
        {errorText === '' ? `${formatSize(file.size)} · Download` : `Not saved: ${errorText}`}
      </span>
    </span>
  </button>
{/if}
