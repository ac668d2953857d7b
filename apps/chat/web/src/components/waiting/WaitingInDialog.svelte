<script lang="ts">
  import { awaitedMachines } from '../../lib/status/awaited-machines.ts';
  import { getChat } from '../../state/context.ts';
  import { heldChange } from '../../state/held-change.svelte.ts';

  const chat = getChat();

  /** Explains why a change that was made in a dialog waits, and whether it can be cancelled. */
  const earlier = new Set(chat.sender.waiting);
  let awaited = $derived.by(() => {
    if (!chat.sender.waiting.some((one) => one.isOpen && !earlier.has(one))) {
      return '';
    }
    return chat.unconfirmed.isOffline
      ? 'a connection'
      : awaitedMachines(chat.cluster.shown?.marks ?? [], chat.committee.quorum, chat.cluster.nameOf);
  });
</script>

{#if heldChange.isWaiting}
  <p class="dim" role="status">This change is waiting for a connection. If you cancel or close this window, it is not made.</p>
{:else if awaited !== ''}
  <p class="dim" role="status">This change is waiting for {awaited}. Closing this window does not cancel it.</p>
{/if}
