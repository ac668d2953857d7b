<script lang="ts">
  import type { Snippet } from 'svelte';
  import StatusIcon from './StatusIcon.svelte';

  /** The layout of the screens that appear before the user enters the chat. */
  let { children }: { children: Snippet } = $props();
</script>

<main class="hello">
  <p class="logo"><StatusIcon marks={['agrees', 'agrees', 'lies', 'agrees']} size={18} isLogo />Outvote</p>
  {@render children()}
</main>
