<script lang="ts">
  import { isPicture } from '../../lib/media/files.ts';
  import type { BlobUpload } from '../../state/blobs.svelte.ts';
  import { getChat } from '../../state/context.ts';
  import { isUnsentPhoto, previewOf, storedPreviewOf } from '../../state/media/unsent-photos.ts';
  import type { Room } from '../../state/room.svelte.ts';
  import type { Upload } from '../../state/upload.svelte.ts';
  import Icon from '../Icon.svelte';
  import MessageText from '../MessageText.svelte';
  import UploadRow from '../UploadRow.svelte';
  import BlobUploadRow from './BlobUploadRow.svelte';
  import PhotoStrip from './PhotoStrip.svelte';

  const chat = getChat();

  /** The files that the user has sent and that are not in the room yet. Photos share one row. */
  let { room, uploads }: { room: Room; uploads: readonly BlobUpload[] } = $props();
  let { leaving } = $derived(room.composer);

  /** A small photo is stored without a preview, so this keeps its picture from the composer. */
  const thumbnails = new Map<string, string>();
  $effect.pre(() => {
    leaving.forEach(({ blob }) => blob && thumbnails.set(`${blob.outgoing.data.size} ${blob.outgoing.name}`, blob.thumbnail));
    if (leaving.length + uploads.length === 0) {
      thumbnails.clear();
    }
  });

  let stored = $derived(uploads.filter(({ state, media }) => state !== 'failed' && isPicture(media)));
  let candidates = $derived([
    ...stored.map((one) =>
      photoOf(one, storedPreviewOf(one) || (thumbnails.get(`${one.size} ${one.name}`) ?? ''), () => one.cancel()),
    ),
    ...leaving.filter(isUnsentPhoto).map((one) => photoOf(one, previewOf(one), () => room.composer.detach(one))),
  ]);
  let photos = $derived(candidates.length > 1 ? candidates : []);
  let current = $derived(stored.find(({ state }) => state !== 'waiting'));
  let status = $derived(
    leaving.some(isUnsentPhoto)
      ? 'are being prepared'
      : chat.cluster.isCutOff
        ? 'wait for a connection'
        : chat.unconfirmed.lacksQuorum
          ? 'wait for the machines. Keep the app open'
          : 'left to upload',
  );

  /** Removing a photo moves its caption back into the composer, so that the text is not lost. */
  function photoOf(key: BlobUpload | Upload, source: string, cancel: () => void) {
    return { key, name: key.name, source, remove: () => (room.composer.putBack(key.text), cancel()) };
  }

  const hasOwnRow = (one: BlobUpload | Upload) => photos.every(({ key }) => key !== one);

  // Cache the previews, so that the messages can show them without a download.
  const cached = new Set<string>();
  $effect(() => {
    for (const upload of uploads) {
      if (upload.blobId !== null && upload.preview.length > 0 && !cached.has(upload.blobId)) {
        cached.add(upload.blobId);
        chat.attachments.keep(upload.blobId, storedPreviewOf(upload));
      }
    }
  });
</script>

{#if photos.length > 0}
  <li class="m mine" data-state="photos">
    <div class="bubble">
      <span class="sr">You: </span>
      <div class="photos">
        <PhotoStrip {photos} />
        <progress aria-label="Upload of the next photo" value={current ? current.sentBytes / current.size : 0}></progress>
      </div>
      {#each photos as { key } (key)}{#if key.text !== ''}<MessageText text={key.text} />{/if}{/each}
    </div>
    <div class="state" role="status">
      <Icon name="clock" small />{photos.length} photos {status}
      <button class="link" onclick={() => photos.toReversed().forEach(({ remove }) => remove())}>Cancel</button>
    </div>
  </li>
{/if}
{#each uploads.filter(hasOwnRow) as upload (upload.id)}<BlobUploadRow {room} {upload} />{/each}
{#each leaving.filter(hasOwnRow) as one (one)}<UploadRow {room} {one} />{/each}

<style>
  .photos {
    width: 268px;
    max-width: 100%;
    margin-bottom: var(--s1);
  }
</style>
