<script lang="ts">
  import type { Snippet } from 'svelte';
  import Mark from './Mark.svelte';

  /** A screen that stands before the chat. */
  let { children }: { children: Snippet } = $props();
</script>

<main class="hello">
  <p class="logo"><Mark marks={['agrees', 'agrees', 'lies', 'agrees']} size={18} isLogo />Outvote</p>
  {@render children()}
</main>
