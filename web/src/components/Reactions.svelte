<script lang="ts">
  import type { MessageItem } from '../lib/chat/timeline.ts';
  import { wordFor } from '../lib/emoji.ts';
  import { react } from '../state/actions.ts';
  import { getChat } from '../state/context.ts';
  import type { Room } from '../state/room.svelte.ts';

  const chat = getChat();

  let { room, item, isStop }: { room: Room; item: MessageItem; isStop: boolean } = $props();
  const isMine = (keys: readonly string[]) => keys.includes(chat.me);
</script>

<div class="marks">
  {#each item.reactions as { symbol, keys } (symbol)}
    <button
      tabindex={isStop ? 0 : -1}
      aria-pressed={isMine(keys)}
      aria-label="{wordFor(symbol)}, {keys.length}{isMine(keys) ? ', one is yours' : ''}"
      title={keys
        .map((key) => chat.people.shown(key))
        .filter(Boolean)
        .join(', ')}
      onclick={() => react(chat, room, item, symbol)}
    >
      <span aria-hidden="true">{symbol}</span>{keys.length}
    </button>
  {/each}
</div>
