<script lang="ts">
  import { list } from '../../lib/text/english.ts';
  import { getChat } from '../../state/context.ts';
  import Avatar from '../Avatar.svelte';

  const chat = getChat();

  /**
   * The people who have read up to this row. They stand in the margin, so no row changes its size.
   * Screen readers get the same list from the message's Info, without hearing every change.
   */
  let { people }: { people: readonly string[] } = $props();
  /** The margin of a single line has room for this many circles. */
  const MAX_CIRCLES = 2;
  const MAX_NAMED = 10;
  let faces = $derived(people.length > MAX_CIRCLES ? people.slice(0, MAX_CIRCLES - 1) : people);
  let names = $derived([
    ...people
      .slice(0, MAX_NAMED)
      .map((key) => chat.people.shown(key))
      .sort(),
    ...(people.length > MAX_NAMED ? [`${people.length - MAX_NAMED} more`] : []),
  ]);
</script>

<span class="read-faces" title="Read by {list(names)}" aria-hidden="true">
  {#each faces as key (key)}<Avatar name={chat.people.nameOf(key)} person={key} size="xs" />{/each}
  {#if faces.length < people.length}<span class="face xs others" data-sign="+{Math.min(9, people.length - faces.length)}"
    ></span>{/if}
</span>
