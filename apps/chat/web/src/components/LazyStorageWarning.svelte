<script lang="ts">
  import { lazy } from '../state/lazy.svelte.ts';

  // The warning must appear before the visitor has typed a name.
  $effect(() => void lazy.load());
</script>

{#if lazy.parts !== null}<lazy.parts.StorageWarning />{/if}
