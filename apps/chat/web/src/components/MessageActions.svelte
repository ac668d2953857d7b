<script lang="ts">
  import { isProvisional } from '../lib/chat/order.ts';
  import type { MessageItem } from '../lib/chat/timeline.ts';
  import { react } from '../state/actions.ts';
  import { getChat } from '../state/context.ts';
  import type { Room } from '../state/room.svelte.ts';
  import { view } from '../state/view.svelte.ts';
  import Icon from './Icon.svelte';

  const chat = getChat();

  /**
   * A message's buttons for mouse users. Keyboard users press Enter on the message to get a menu
   * with these actions and more.
   */
  let { room, item }: { room: Room; item: MessageItem } = $props();
  /** An unconfirmed message can only be quoted. */
  let isConfirmed = $derived(!isProvisional(item.index));
  let place = $derived({ room: room.name, index: item.index });
</script>

<div class="acts" role="toolbar" aria-label="Message">
  {#if !item.isDeleted && isConfirmed}
    <button class="icon" tabindex="-1" aria-label="Thumbs up" onclick={() => react(chat, room, item, '👍')}>
      <span aria-hidden="true">👍</span>
    </button>
    <button class="icon" tabindex="-1" aria-label="Other reaction" onclick={() => (view.dialog = { kind: 'react', ...place })}>
      <Icon name="smile" />
    </button>
  {/if}
  {#if !item.isDeleted}
    <button class="icon" tabindex="-1" aria-label="Reply" onclick={() => room.composer.answer(item.index)}>
      <Icon name="reply" />
    </button>
  {/if}
  {#if isConfirmed}
    <button class="icon" tabindex="-1" aria-label="Info" onclick={() => (view.dialog = { kind: 'proof', ...place })}>
      <Icon name="info" />
    </button>
    <button class="icon" tabindex="-1" aria-label="More" onclick={() => (view.dialog = { kind: 'actions', ...place })}>
      <Icon name="more" />
    </button>
  {/if}
</div>
