<script lang="ts">
  import { lazy } from '../../state/later.svelte.ts';
</script>

{#if lazy.parts !== null}<lazy.parts.SignedInNotice />{/if}
