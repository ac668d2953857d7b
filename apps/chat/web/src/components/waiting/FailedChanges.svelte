<script lang="ts">
  import { escapeName } from '../../lib/text/escape.ts';
  import { getChat } from '../../state/context.ts';
  import { reasonOf } from '../../state/failure-reasons.ts';
  import type { Room } from '../../state/room.svelte.ts';

  const chat = getChat();

  /** Reports the user's failed edits, reactions and votes, whose messages may be far above. */
  let { room, ongo }: { room: Room; ongo: (index: number) => void } = $props();
  const OUTCOMES = {
    edit: 'Your edit was not saved',
    reaction: 'Your reaction was not saved',
    vote: 'Your vote was not counted',
  };
</script>

{#each chat.sender.waiting as request (request)}
  {const { change } = $derived(request)}
  {#if change?.room === room.name && request.isOver}
    <li class="note" data-testid="failed-change">
      <span role="status">{OUTCOMES[change.kind]}: {escapeName(reasonOf(request))}.</span>
      <button class="link" onclick={() => ongo(change.index)}>Show the message</button>
      <button class="link" onclick={() => chat.sender.dismiss(request)}>Dismiss</button>
    </li>
  {/if}
{/each}
