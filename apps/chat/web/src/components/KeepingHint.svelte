<script lang="ts">
  import { later } from '../state/later.svelte.ts';

  // The warning must appear before the visitor has typed a name.
  $effect(() => void later.load());
</script>

{#if later.parts !== null}<later.parts.StorageWarning />{/if}
