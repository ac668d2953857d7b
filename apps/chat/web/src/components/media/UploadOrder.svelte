<script lang="ts">
  import { untrack } from 'svelte';
  import { isPicture } from '../../lib/media/files.ts';
  import { plural } from '../../lib/text/english.ts';
  import { getChat } from '../../state/context.ts';
  import { isUnsentPhoto } from '../../state/media/unsent-photos.ts';
  import type { Room } from '../../state/room.svelte.ts';

  const chat = getChat();

  /**
   * Text does not wait for uploads, so this tells the user before and after a message overtakes
   * them. `sentTexts` counts the texts that the composer has sent.
   */
  let { room, sentTexts, isWriting }: { room: Room; sentTexts: number; isWriting: boolean } = $props();
  let arePhotos = $derived([
    ...chat.blobs.uploads.filter((one) => one.room === room.name && one.state !== 'failed').map(({ media }) => isPicture(media)),
    ...room.composer.leaving.filter(({ isStuck }) => !isStuck).map(isUnsentPhoto),
  ]);
  let isUploading = $derived(arePhotos.length > 0);
  /** The count when the uploads began. */
  let sentBefore = $state(0);
  $effect.pre(() => {
    void isUploading;
    sentBefore = untrack(() => sentTexts);
  });
</script>

{#if isUploading && (isWriting || sentTexts > sentBefore)}
  <p class="tray t13" role="status">
    {plural(arePhotos.length, arePhotos.every(Boolean) ? 'photo' : 'file')} still uploading.
    {isWriting ? 'This message would arrive first.' : 'Your later message went ahead.'}
  </p>
{/if}
