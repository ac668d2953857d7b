<script lang="ts">
  import { awaitedMachines } from '../../lib/status/awaited-machines.ts';
  import { getChat } from '../../state/context.ts';

  const chat = getChat();

  /** Explains why a change that was made in a dialog waits while the quorum is missing. */
  const earlier = new Set(chat.sender.waiting);
  let names = $derived(
    chat.unconfirmed.isOffline || !chat.sender.waiting.some((one) => one.isOpen && !earlier.has(one))
      ? ''
      : awaitedMachines(chat.cluster.shown?.marks ?? [], chat.committee.quorum, chat.cluster.nameOf),
  );
</script>

{#if names !== ''}<p class="dim" role="status">This change is waiting for {names}.</p>{/if}
