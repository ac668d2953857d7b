<script lang="ts">
  import type { Seat } from '../lib/stage/story.ts';
  import Shape from './Shape.svelte';

  /** A vote: outlined once it was heard, filled once it is sealed, crossed out if it counts not. */
  let { seat, by, isOut = false }: { seat: Seat; by: number | string; isOut?: boolean } = $props();
</script>

<span class={['card', seat === '.' || seat === '-' ? 'e' : seat, { out: isOut }]}>
  {#if seat === 'd'}
    <Shape shape="line" /><Shape shape="other" />
  {:else if seat === '-'}
    –
  {:else}
    {#if seat === 'k'}<Shape shape="leader" />{:else if seat !== '.'}<Shape
        shape={seat === 'h' || seat === 's' ? 'line' : 'other'}
      />{/if}{by}
  {/if}
</span>

<style>
  .card {
    position: relative;
    display: flex;
    align-items: center;
    justify-content: center;
    gap: 3px;
    height: 28px;
    min-width: 30px;
    border-radius: 7px;
    border: 1.6px solid transparent;
    font: var(--t12);
    font-weight: 600;
  }
  .e {
    border: 1.4px dashed var(--edge);
    color: var(--dim);
    font-weight: 400;
  }
  .h {
    border-color: var(--accent);
    color: var(--accent);
    background: var(--raise);
  }
  .s {
    background: var(--accent);
    color: var(--on);
  }
  .y {
    border-color: var(--lie);
    color: var(--lie);
    background: var(--raise);
  }
  .x {
    background: var(--lie);
    color: var(--on);
  }
  .k {
    border-color: var(--ink);
    color: var(--ink);
    background: var(--raise);
  }
  .d {
    background: linear-gradient(100deg, var(--accent) 50%, var(--lie) 50%);
    gap: 7px;
    color: var(--on);
  }
  @media (prefers-reduced-motion: no-preference) {
    .d {
      animation: turn 300ms var(--ease);
    }
    @keyframes turn {
      from {
        transform: rotateY(90deg);
      }
    }
  }
  .out::after {
    content: '';
    position: absolute;
    inset: -4px 0;
    pointer-events: none;
    background: linear-gradient(
      to top right,
      #0000 44%,
      var(--paper) 44% 47%,
      var(--ink) 47% 53%,
      var(--paper) 53% 56%,
      #0000 56%
    );
  }
</style>
