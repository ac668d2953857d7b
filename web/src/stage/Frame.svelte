<script lang="ts">
  import type { Snippet } from 'svelte';

  /** All that is not now stands in a frame, whose dark head says what it is. */
  let { title, how, children }: { title: string; how: string; children: Snippet } = $props();
</script>

<section class="frame" aria-label="{title}, {how}">
  <div class="frame-head"><b>{title}</b><span>{how}</span></div>
  <div class="frame-body">{@render children()}</div>
</section>
