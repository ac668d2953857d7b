<script lang="ts">
  import type { Photo } from '../../lib/chat/albums.ts';
  import type { Room } from '../../state/room.svelte.ts';
  import { view } from '../../state/view.svelte.ts';
  import Attachment from '../Attachment.svelte';
  import Icon from '../Icon.svelte';
  import Reactions from '../Reactions.svelte';
  import Thumbnail from './Thumbnail.svelte';

  /**
   * Photos that were sent together. Each is a message with actions of its own: a mouse user has its
   * button, and `data-photo` directs a gesture to it.
   */
  let { room, photos, isStop }: { room: Room; photos: readonly Photo[]; isStop: boolean } = $props();
  /** A line holds three photos. The first lines hold two wider ones, so that the last is full. */
  let wide = $derived([0, 4, 2][photos.length % 3] ?? 0);
</script>

<div class="album" role="group" aria-label="{photos.length} photos">
  {#each photos as { index, key, file }, at (index)}
    <div class={{ wide: at < wide }} data-photo={index}>
      <Attachment
        {room}
        author={key}
        {file}
        {isStop}
        isTile
        onopen={(kind) => (view.dialog = { kind, room: room.name, index })}
      />
      <div class="acts">
        <button
          class="icon"
          tabindex="-1"
          aria-label="More for photo {at + 1}"
          onclick={() => (view.dialog = { kind: 'actions', room: room.name, index })}
        >
          <Icon name="more" />
        </button>
      </div>
    </div>
  {/each}
</div>
<!-- The row itself shows the reactions to the first photo. -->
{#each photos.slice(1).filter(({ reactions }) => reactions.length > 0) as item (item.index)}
  <div class="reacted" data-photo={item.index}>
    <Thumbnail {room} {item} /><span class="sr">Photo {photos.indexOf(item) + 1}:</span>
    <Reactions {room} {item} {isStop} />
  </div>
{/each}

<style>
  .album {
    display: grid;
    grid-template-columns: repeat(6, minmax(0, 1fr));
    gap: 2px;
    width: 288px;
    max-width: 100%;
    margin: var(--s1) 0;
    border-radius: var(--r-m);
    overflow: hidden;
  }
  :global(.bubble) > .album {
    max-width: calc(100% + 20px);
    margin: -2px -10px;
  }
  :global(.bubble) > .album:has(:global(~ .text, ~ .reacted)) {
    margin-bottom: var(--s1);
  }
  :global(.bubble > .quote) + .album {
    margin-top: var(--s1);
  }
  .album > div {
    position: relative;
    grid-column: span 2;
    height: 88px;
  }
  .album > .wide {
    grid-column: span 3;
    height: 112px;
  }
  .acts {
    inset-inline-end: var(--s1);
    top: var(--s1);
  }
  .album > div:not(:hover) > .acts,
  :global(.log:not(.mouse)) .acts {
    display: none;
  }
  .album :global(.pic) {
    width: 100%;
    height: 100%;
    margin: 0;
    border-radius: 0;
  }
  /* The picture would cover an outline inside the button, and the grid would clip one outside. */
  .album :global(.pic:focus-visible) {
    padding: 3px;
    background: var(--paper);
    outline-offset: -2px;
  }
  .album :global(img) {
    object-position: center;
  }
  .reacted {
    display: flex;
    align-items: center;
    margin: var(--s1) 0;
  }
</style>
