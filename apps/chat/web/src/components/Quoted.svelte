<script lang="ts">
  import { untrack } from 'svelte';
  import { isProvisional } from '../lib/chat/order.ts';
  import { blocked } from '../state/blocked.svelte.ts';
  import { getChat } from '../state/context.ts';
  import { lazy } from '../state/lazy.svelte.ts';
  import type { Room } from '../state/room.svelte.ts';
  import Excerpt from './Excerpt.svelte';

  const chat = getChat();

  /** The contents of a quote. A message from before the loaded ones is fetched. */
  let { room, index }: { room: Room; index: number } = $props();
  let quoted = $derived(chat.unconfirmed.itemAt(room, index));
  /** Unlike a prop, this does not count as changed when only the surrounding row has changed. */
  let missing = $derived(quoted === undefined && room.isLoaded && room.savedMs === null && !isProvisional(index) ? index : null);

  $effect(() => {
    const wanted = missing;
    const { parts } = lazy;
    // A failed attempt is repeated when the connection returns.
    void chat.cluster.connectionCount;
    return wanted === null ? undefined : untrack(() => parts?.loadQuoted(chat.source, room, wanted).cancel);
  });
</script>

{#if quoted?.kind !== 'message'}
  An earlier message
{:else if quoted.isDeleted}
  A deleted message
{:else if blocked.has(quoted.key)}
  A hidden message
{:else}
  {#if lazy.parts !== null}<lazy.parts.Thumbnail {room} item={quoted} />{/if}<b>
    <bdi>{chat.people.shown(quoted.key, quoted.author)}</bdi>
  </b>
  <Excerpt text={(quoted.text || (quoted.file?.name ?? '')).slice(0, 160)} />
{/if}
