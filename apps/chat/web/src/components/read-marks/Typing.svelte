<script lang="ts">
  import { getChat } from '../../state/context.ts';

  const chat = getChat();

  /** Says who is typing. It is not a live region, so screen readers are not interrupted. */
  let { people }: { people: readonly string[] } = $props();
  let names = $derived(people.map((key) => chat.people.shown(key)));
</script>

<span class="ok" data-testid="typing">
  {#if names.length === 1}
    <bdi>{names[0]}</bdi> is typing …
  {:else if names.length === 2}
    <bdi>{names[0]}</bdi> and <bdi>{names[1]}</bdi> are typing …
  {:else}
    {names.length} people are typing …
  {/if}
</span>
