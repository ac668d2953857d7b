<script lang="ts">
  import { escapeName } from '../lib/text/escape.ts';
  import type { Upload } from '../state/upload.svelte.ts';

  /** Explains why a file cannot be uploaded. */
  let { upload }: { upload: Upload } = $props();

  const NOUNS = new Map(Object.entries({ image: 'picture', video: 'video', audio: 'recording' }));
  let noun = $derived(NOUNS.get(upload.blob?.outgoing.media.split('/')[0] ?? '') ?? 'file');
</script>

{#if upload.errorText !== ''}
  Not sent: {escapeName(upload.errorText)}.
{:else}
  Not sent yet: the {noun} may contain the location where it was taken, and this browser cannot remove that.
  <button type="button" class="link" onclick={() => upload.allow()}>Use it anyway</button>
{/if}
