<script lang="ts">
  import Icon from '../components/Icon.svelte';
  import { SCENES } from './tour.ts';

  /**
   * Lists the scenes of the tour: in full in the live view, and as a row of numbers below the
   * `current` scene.
   */
  let { current, onopen }: { current?: number; onopen: (scene: number) => void } = $props();
  let isShort = $derived(current !== undefined);
</script>

<nav class={['scenes', { short: isShort }]} aria-label="Scenes">
  {#each SCENES as { name, film }, scene (name)}
    <button
      aria-current={scene === current ? 'step' : undefined}
      title={isShort ? name : undefined}
      onclick={() => onopen(scene)}
    >
      <span class={{ dim: !isShort }}>{scene + 1}</span>
      <span class={{ sr: isShort }}>{name}</span>
      {#if !isShort}<span class="t12 dim">{film === null ? 'a game' : `${film.steps.length} steps`}</span>{/if}
    </button>
  {/each}
  <button title={isShort ? 'Next steps' : undefined} onclick={() => onopen(SCENES.length)}>
    <Icon name="next" small /><span class={{ sr: isShort }}>Next steps{isShort ? '' : ': the library and its cost'}</span>
  </button>
</nav>
