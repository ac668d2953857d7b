<script lang="ts">
  import type { MessageItem } from '../lib/chat/timeline.ts';
  import { isSameEmoji } from '../lib/text/emoji-comparison.ts';
  import { emojiName } from '../lib/text/emoji.ts';
  import { react } from '../state/actions.ts';
  import { getChat } from '../state/context.ts';
  import type { Room } from '../state/room.svelte.ts';
  import { view } from '../state/view.svelte.ts';
  import Dialog from './Dialog.svelte';
  import Avatar from './Avatar.svelte';
  import PersonName from './PersonName.svelte';

  const chat = getChat();

  /** Lists the people who reacted to a message with `symbol`. */
  let { room, item, symbol }: { room: Room; item: MessageItem; symbol: string } = $props();
  const MAX_NAMED = 50;
  let keys = $derived(item.reactions.find((one) => isSameEmoji(one.symbol, symbol))?.keys ?? []);
  let others = $derived(keys.filter((key) => key !== chat.me));
  let isMine = $derived(others.length < keys.length);

  $effect(() => others.slice(0, MAX_NAMED).forEach((key) => chat.people.noteName(key, '')));

  function change() {
    react(chat, room, item, symbol);
    view.dismiss();
  }
</script>

<Dialog title={emojiName(symbol) === symbol ? symbol : `${symbol} ${emojiName(symbol)}`}>
  <ul class="rows long">
    {#if isMine}
      <li>
        <Avatar name={chat.name ?? ''} person={chat.me} size="s" /><span class="grow">You</span>
        <button class="btn small" onclick={change}>Remove yours</button>
      </li>
    {/if}
    {#each others.slice(0, MAX_NAMED) as key (key)}
      <li>
        <Avatar name={chat.people.nameOf(key)} person={key} size="s" /><span class="grow cut"><PersonName {key} /></span>
      </li>
    {/each}
    {#if others.length > MAX_NAMED}<li class="dim">And {others.length - MAX_NAMED} more.</li>{/if}
  </ul>
  {#if !isMine}<div class="ends"><button class="btn" onclick={change}>Add yours</button></div>{/if}
</Dialog>
