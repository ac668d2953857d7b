<script lang="ts">
  import type { Mark } from '../lib/status/trust.ts';

  /** A small icon of the replicas, with the same positions and shapes as on the Stage. */
  let { marks, size = 16, isLogo = false }: { marks: readonly Mark[]; size?: number; isLogo?: boolean } = $props();
  let columns = $derived(Math.ceil(Math.sqrt(marks.length)));
  let side = $derived(columns * 9 - 2);
</script>

<svg width={size} height={size} viewBox="0 0 {side} {side}" aria-hidden="true">
  {#each marks as mark, at (at)}
    {const x = $derived((at % columns) * 9)}
    {const y = $derived(Math.floor(at / columns) * 9)}
    {#if mark === 'lies'}
      <path d="M{x + 3.5} {y - 0.2}l4.1 7.4h-8.2z" fill={isLogo ? 'var(--ink)' : 'var(--lie)'} />
    {:else if mark === 'away'}
      <rect x={x + 0.7} y={y + 0.7} width="5.6" height="5.6" rx="1" fill="none" stroke="var(--edge)" stroke-width="1.4" />
    {:else}
      <rect {x} {y} width="7" height="7" rx="1.6" fill={isLogo ? 'var(--ink)' : 'var(--accent)'} />
    {/if}
  {/each}
</svg>
