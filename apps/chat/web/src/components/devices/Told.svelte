<script lang="ts">
  import { later } from '../../state/later.svelte.ts';
</script>

{#if later.parts !== null}<later.parts.Arrived />{/if}
