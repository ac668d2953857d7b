<script lang="ts">
  import { getChat } from '../state/context.ts';
  import { lazy } from '../state/lazy.svelte.ts';
  import type { Room } from '../state/room.svelte.ts';
  import type { OutgoingRequest } from '../state/outgoing-request.ts';
  import Attachment from './Attachment.svelte';
  import MessageText from './MessageText.svelte';

  const chat = getChat();

  /** A message of the user's that the replicas have not committed yet. It appears immediately. */
  let { room, one }: { room: Room; one: OutgoingRequest } = $props();
  let text = $derived(one.decoded.kind === 'text' || one.decoded.kind === 'file' ? one.decoded.text : '');
</script>

<li class={['m mine', { withdrawn: one.isWithdrawn }]} data-state={one.state.kind}>
  <div class="bubble">
    <span class="sr">You: </span>
    {#if one.decoded.kind === 'file'}<Attachment {room} author={chat.me} file={one.decoded} />{/if}
    {#if text !== ''}<MessageText {text} />{/if}
  </div>
  <div class="state" role="status">
    {#if lazy.parts !== null}<lazy.parts.WaitingStatus {room} {one} {text} />{:else if one.isOver}Not sent.{/if}
  </div>
</li>
