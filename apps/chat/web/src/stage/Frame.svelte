<script lang="ts">
  import type { Snippet } from 'svelte';

  /**
   * A frame around any content that is not live, such as a replay. Its dark header names the
   * content.
   */
  let { title, how, children }: { title: string; how: string; children: Snippet } = $props();
</script>

<section class="frame" aria-label="{title}, {how}">
  <div class="frame-head"><b>{title}</b><span>{how}</span></div>
  <div class="frame-body">{@render children()}</div>
</section>
