<script lang="ts">
  import { formatSize } from '../lib/media/files.ts';
  import { isUnsentPhoto, previewOf } from '../state/media/unsent-photos.ts';
  import type { Room } from '../state/room.svelte.ts';
  import type { Upload } from '../state/upload.svelte.ts';
  import AttachedFile from './AttachedFile.svelte';
  import PhotoStrip from './media/PhotoStrip.svelte';

  /** The files in the composer. Several photos share one strip, and any other file has a row. */
  let { room, attached }: { room: Room; attached: readonly Upload[] } = $props();
  let selected = $state.raw<unknown>(null);

  let photos = $derived(attached.filter(isUnsentPhoto).length > 1 ? attached.filter(isUnsentPhoto) : []);
  let rows = $derived(attached.filter((one) => one === selected || !photos.includes(one)));
  let isReady = $derived(photos.every(({ blob }) => blob !== null));
  let size = $derived(photos.reduce((sum, { blob }) => sum + (blob?.outgoing.data.size ?? 0), 0));
  let choices = $derived(photos.flatMap(({ blob }) => (blob?.versions ? [blob.outgoing === blob.versions.original] : [])));
  let originals = $derived(choices.filter(Boolean).length);
</script>

<div class="attached">
  {#if photos.length > 0}
    <div class="tray">
      <div class="grow">
        <PhotoStrip
          photos={photos.map((one) => ({
            key: one,
            name: one.name,
            source: previewOf(one),
            remove: () => room.composer.detach(one),
          }))}
          {selected}
          onselect={(key) => (selected = key === selected ? null : key)}
        />
        <p class="t12 dim">
          {photos.length} photos{isReady ? `, ${formatSize(size)}, ready to be sent.` : '. Preparing'}
          {#if originals > 0}
            {originals} {originals === 1 ? 'is' : 'are'} sent unchanged, and may reveal a location.
          {:else if choices.length > 0 && !photos.some((one) => one === selected)}
            Embedded data, such as a location, is left out. Select a photo to use its original.
          {/if}
        </p>
      </div>
    </div>
  {/if}
  {#each rows as upload (upload)}<AttachedFile {room} {upload} />{/each}
</div>

<style>
  .attached {
    width: 100%;
    max-height: 35vh;
    overflow: auto;
  }
  .tray {
    padding-block: 0 var(--s1);
  }
</style>
