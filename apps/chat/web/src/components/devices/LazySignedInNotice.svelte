<script lang="ts">
  import { lazy } from '../../state/lazy.svelte.ts';
</script>

{#if lazy.parts !== null}<lazy.parts.SignedInNotice />{/if}
