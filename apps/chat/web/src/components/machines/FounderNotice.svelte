<script lang="ts">
  import type { Item } from '../../lib/chat/timeline.ts';
  import { type Ended, NO_REPLICA_ID, placeIn } from 'outvote-client/verify';
  import { founderNotice } from '../../lib/committee/founder-notice.ts';
  import { midSentence } from '../../lib/committee/machine-names.ts';
  import { placeOf } from '../../lib/browser/rows.ts';
  import { getChat } from '../../state/context.ts';
  import type { Room } from '../../state/room.svelte.ts';

  /**
   * Marks the end of the time in which one machine ran the chat, if `item` is the room's last row
   * from that time. `founding` is the first committee, which consisted of that machine.
   */
  let { room, item, items, founding }: { room: Room; item: Item; items: readonly Item[]; founding: Ended } = $props();
  const chat = getChat();

  let lastBlock = $derived(chat.blocksBefore + Number(founding.sequence));
  const isEarly = ({ index }: Item) => (room.entries.at(index)?.entry.sequence ?? Infinity) <= lastBlock;
  let next = $derived(items[placeOf(items, item.index) + 1]);
  let founder = $derived(placeIn(chat.committee, founding.committee, 0));
  let name = $derived(founder === NO_REPLICA_ID ? 'one machine' : midSentence(chat.cluster.nameOf(founder)));
  let text = $derived(founderNotice(name, room.entries.at(item.index)?.entry.sequence ?? 0, chat.blocksBefore));
</script>

{#if text !== null && isEarly(item) && (next === undefined ? !room.hasLater : !isEarly(next))}
  <div class="note">{text}</div>
{/if}

<style>
  .note {
    margin-top: var(--s3);
    padding-bottom: var(--s3);
    border-top: 1px solid var(--line);
    text-wrap: balance;
  }
</style>
