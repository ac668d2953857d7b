<script lang="ts">
  import { escapeName } from '../lib/text/escape.ts';
  import { summaryOf } from '../lib/media/duration.ts';
  import type { Room } from '../state/room.svelte.ts';
  import type { Upload } from '../state/upload.svelte.ts';
  import Icon from './Icon.svelte';
  import UploadError from './UploadError.svelte';

  /** A file in the composer, which will be sent with the draft. */
  let { room, upload }: { room: Room; upload: Upload } = $props();
  let { blob } = $derived(upload);
</script>

<div class="tray">
  {#if blob?.thumbnail}<span class="pic"><img src={blob.thumbnail} alt="" /></span>{/if}
  <div class="grow">
    {#if !upload.isStuck}<div class="t13 cut"><bdi>{escapeName(upload.name)}</bdi></div>{/if}
    {#if upload.isStuck}
      <div class="t13" role="alert"><b><bdi>{escapeName(upload.name)}</bdi></b> <UploadError {upload} /></div>
    {:else if blob !== null}
      <div class="t12 dim">{summaryOf(blob.outgoing.data.size, blob.outgoing.durationMs)}, ready to be sent</div>
      {#if blob.versions !== null}
        {const { cleaned, original } = $derived(blob.versions)}
        {const isOriginal = $derived(blob.outgoing === original)}
        <div class="t12">
          <span aria-live="polite">
            {#if isOriginal}
              The file is sent unchanged, and may reveal where it was made.
            {:else if blob.isVideoRemoved}
              Only the still picture is sent, without this motion photo’s video.
            {:else}
              Embedded data, such as a location or an editable diagram, is left out.
            {/if}
          </span>
          <button
            type="button"
            class="link"
            onclick={() => (upload.blob &&= { ...upload.blob, outgoing: isOriginal ? cleaned : original })}
          >
            {isOriginal ? 'Use the cleaned copy' : 'Use the original'}
          </button>
        </div>
      {/if}
    {:else}
      <div class="t12 dim">Preparing</div>
    {/if}
  </div>
  <button
    type="button"
    class="icon"
    aria-label="Do not send {escapeName(upload.name)}"
    onclick={() => room.composer.detach(upload)}
  >
    <Icon name="x" />
  </button>
</div>
