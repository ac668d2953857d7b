<script lang="ts">
  import { escapeName } from '../lib/text/escape.ts';
  import type { Room } from '../state/room.svelte.ts';
  import type { Upload } from '../state/upload.svelte.ts';
  import Icon from './Icon.svelte';
  import MessageText from './MessageText.svelte';
  import UploadError from './UploadError.svelte';

  /** A file that the user has sent, but that is still being prepared. */
  let { room, one }: { room: Room; one: Upload } = $props();

  /** Moves the caption back into the composer, so that it is not lost with the file. */
  function cancel() {
    room.composer.putBack(one.text);
    room.composer.detach(one);
  }
</script>

<li class="m mine" data-state="leaving">
  <div class="bubble">
    <span class="sr">You: </span>
    <p class="text">{escapeName(one.name)}</p>
    {#if one.text !== ''}<MessageText text={one.text} />{/if}
  </div>
  <div class="state" role="status">
    {#if one.isStuck}
      <UploadError upload={one} /> <button class="link" onclick={() => room.composer.detach(one)}>Remove</button>
    {:else}
      <Icon name="clock" small />Preparing
      <button class="link" onclick={cancel}>Cancel</button>
    {/if}
  </div>
</li>
