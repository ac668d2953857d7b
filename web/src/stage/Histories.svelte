<script lang="ts">
  import type { Step, Story } from '../lib/stage/story.ts';
  import Shape from './Shape.svelte';

  /** What each honest replica keeps by now, side by side. */
  let { story, step }: { story: Story; step: Step } = $props();

  let places = $derived([...new Set(story.kept.map(({ place }) => place))].sort((a, b) => a - b));
  let known = $derived(story.kept.filter(({ atUs }) => (atUs - story.atUs) / 1_000 <= step.ms));
  let honest = $derived(step.seats.flatMap((seats, id) => (seats === null ? [] : [id])));
</script>

<div class="histories">
  {#each honest as id (id)}
    <div role="group" aria-label="Replica {id} keeps">
      <b>Replica {id} keeps</b>
      <ol>
        {#each known.filter(({ by }) => by === id) as { place, isLine } (place)}
          <li class={isLine ? 'ok' : 'bad'}>
            <Shape shape={isLine ? 'line' : 'other'} /> line {places.indexOf(place) + 1}{#if !isLine}<span>
                , another version
              </span>{/if}
          </li>
        {/each}
      </ol>
    </div>
  {/each}
</div>

<style>
  .histories {
    display: grid;
    grid-template-columns: 162px 162px;
    justify-content: space-between;
    font: var(--t12);
    min-height: 64px;
    align-items: start;
  }
  .ok {
    color: var(--accent);
  }
  .bad {
    color: var(--lie);
    font-weight: 600;
  }
  @media (max-width: 719px) {
    .histories {
      grid-template-columns: 150px 150px;
    }
  }
  @media (max-width: 719px), (max-height: 800px) {
    .histories {
      min-height: 32px;
    }
    ol {
      display: flex;
      gap: 6px;
    }
    li span {
      display: none;
    }
  }
</style>
