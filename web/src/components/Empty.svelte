<script lang="ts">
  import { escapeName } from '../lib/escape.ts';
  import { sentence } from '../lib/words.ts';
  import { getChat } from '../state/context.ts';
  import type { Room } from '../state/room.svelte.ts';
  import { view } from '../state/view.svelte.ts';
  import Icon from './Icon.svelte';

  const chat = getChat();

  let { room }: { room: Room } = $props();
  /** Grey bars only for who waits: an answer takes a moment. */
  const LATE_MS = 300;
  let isLate = $state(false);
  let direct = $derived(chat.rooms.info(room.name)?.direct);

  $effect(() => {
    const timer = setTimeout(() => (isLate = true), LATE_MS);
    return () => clearTimeout(timer);
  });
</script>

{#if room.error !== ''}
  <div class="empty" role="alert">
    {#if room.isClosed}
      <h2>No room “<bdi>{escapeName(room.name)}</bdi>” is open to you</h2>
      <p>Look for it in the list, or ask for an invitation.</p>
    {:else}
      <h2>Nothing can be read now</h2>
      <p>{escapeName(sentence(room.error))}</p>
    {/if}
  </div>
{:else if room.isLoaded}
  <div class="empty">
    <h2>Hello, <bdi>{escapeName(chat.name ?? '')}</bdi></h2>
    {#if direct}
      <p>Nothing is written here yet. Say hello to <bdi>{escapeName(direct.name)}</bdi>.</p>
    {:else}
      <p>Nobody has written here yet. Say hello, or bring somebody along.</p>
      <button class="btn" onclick={() => (view.dialog = { kind: 'invite', room: room.name })}>
        <Icon name="copy" />Copy the invitation
      </button>
    {/if}
  </div>
{:else if isLate}
  <ol aria-busy="true" aria-label="Loading">
    {#each [180, 320, 240] as length (length)}
      <li class="m" aria-hidden="true">
        <span class="face"></span>
        <div class="body">
          <span class="bone" style:width="80px"></span><br /><span class="bone" style:width="{length}px"></span>
        </div>
      </li>
    {/each}
  </ol>
{/if}
