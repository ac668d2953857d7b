<script lang="ts" module>
  /** `source` is empty while there is no preview. */
  export type StripPhoto = { key: unknown; name: string; source: string; remove: () => void };
</script>

<script lang="ts">
  import { escapeName } from '../../lib/text/escape.ts';
  import Icon from '../Icon.svelte';

  /** Unsent photos in one line that scrolls sideways. With `onselect`, a photo can be selected. */
  type Props = { photos: readonly StripPhoto[]; selected?: unknown; onselect?: (key: unknown) => void };
  let { photos, selected, onselect }: Props = $props();
</script>

{#snippet picture(source: string)}
  {#if source === ''}<Icon name="picture" />{:else}<img src={source} alt="" />{/if}
{/snippet}

<ul class="strip" aria-label="Photos">
  {#each photos as { key, name, source, remove } (key)}
    <li>
      {#if onselect}
        <button
          type="button"
          class="photo"
          aria-label={escapeName(name)}
          aria-pressed={key === selected}
          onclick={() => onselect(key)}
        >
          {@render picture(source)}
        </button>
      {:else}
        <span class="photo">{@render picture(source)}</span>
      {/if}
      <button type="button" class="remove" aria-label="Do not send {escapeName(name)}" onclick={remove}>
        <Icon name="x" small />
      </button>
    </li>
  {/each}
</ul>

<style>
  .strip {
    display: flex;
    gap: var(--s1);
    padding: var(--s1) 0;
    overflow: auto hidden;
    scrollbar-width: thin;
  }
  li {
    position: relative;
    flex: none;
  }
  .photo {
    display: grid;
    place-items: center;
    width: 72px;
    height: 72px;
    border-radius: var(--r-m);
    background: var(--line);
    color: var(--dim);
    overflow: hidden;
    outline-offset: 0;
  }
  [aria-pressed='true'] {
    border: 3px solid var(--accent);
  }
  img {
    width: 100%;
    height: 100%;
    min-height: 0;
    object-fit: cover;
    background: var(--picture);
  }
  .remove {
    position: absolute;
    inset-block-start: 0;
    inset-inline-end: 0;
    padding: 6px;
  }
  .remove :global(.i) {
    box-sizing: content-box;
    padding: 2px;
    border-radius: 50%;
    background: var(--raise);
  }
</style>
