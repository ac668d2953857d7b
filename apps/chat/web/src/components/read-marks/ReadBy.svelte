<script lang="ts">
  import type { Item } from '../../lib/chat/timeline.ts';
  import { getChat } from '../../state/context.ts';
  import PeopleList from '../PeopleList.svelte';

  const chat = getChat();

  /** Lists everybody who has read a message. */
  let { room, item }: { room: string; item: Item } = $props();
  let people = $derived(chat.readMarks?.readersOf(room, item) ?? []);
</script>

{#if people.length > 0}
  <section aria-labelledby="read-by">
    <h3 class="t13" id="read-by">Read by</h3>
    <PeopleList {people} />
  </section>
{/if}
