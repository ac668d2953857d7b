<script lang="ts">
  import Icon from '../components/Icon.svelte';
  import { SCENES } from './tour.ts';

  /**
   * Lists the scenes of the tour: in full in the live view, and compactly below the `current`
   * scene.
   */
  let { current, onopen }: { current?: number; onopen: (scene: number) => void } = $props();
  let isShort = $derived(current !== undefined);
</script>

<nav class={['scenes', { short: isShort }]} aria-label="Scenes">
  {#each SCENES as { name, film }, scene (name)}
    <button aria-current={scene === current ? 'step' : undefined} onclick={() => onopen(scene)}>
      <span class="dim">{scene + 1}</span>
      {name}
      {#if !isShort}<span class="t12 dim">{film === null ? 'a game' : `${film.steps.length} steps`}</span>{/if}
    </button>
  {/each}
  <button onclick={() => onopen(SCENES.length)}>
    <Icon name="next" small />Where now?{isShort ? '' : ' Build on it, costs, do I need this?'}
  </button>
</nav>
