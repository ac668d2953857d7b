<script lang="ts">
  import { isPhoto } from '../../lib/chat/albums.ts';
  import type { MessageItem } from '../../lib/chat/timeline.ts';
  import { loadsByItself } from '../../lib/media/files.ts';
  import { getChat } from '../../state/context.ts';
  import type { Room } from '../../state/room.svelte.ts';

  const chat = getChat();

  /** A small picture of a message's photo or video, if it has one that is cheap to load. */
  let { room, item }: { room: Room; item: MessageItem } = $props();
  let { file, key } = $derived(item);
  let source = $derived(
    file !== null && (isPhoto(item) ? loadsByItself(file) : file.blob?.previewSize)
      ? chat.attachments.picture(room.name, key, file).catch(() => '')
      : null,
  );
</script>

{#if source !== null}
  <span class="thumbnail">
    {#await source then url}{#if url !== ''}<img src={url} alt="" />{/if}{/await}
  </span>
{/if}

<style>
  .thumbnail {
    display: inline-block;
    flex: none;
    width: 36px;
    height: 36px;
    margin-inline-end: var(--s2);
    border-radius: var(--r-s);
    background: var(--line);
    overflow: hidden;
    vertical-align: middle;
  }
  img {
    display: block;
    width: 100%;
    height: 100%;
    object-fit: cover;
    background: var(--picture);
  }
</style>
