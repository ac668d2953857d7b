<script lang="ts">
  import { escapeName } from '../lib/escape.ts';
  import type { Upload } from '../state/upload.svelte.ts';

  /** Explains why a file cannot be uploaded. */
  let { upload }: { upload: Upload } = $props();
</script>

{#if upload.trouble !== ''}
  Not sent: {escapeName(upload.trouble)}.
{:else}
  Not sent yet: it may tell the place where it was taken, and this browser cannot take that out.
  <button type="button" class="link" onclick={() => upload.allow()}>Use it as it is</button>
{/if}
