<script lang="ts">
  import { decoded, NUMBERS } from '../../lib/chat/operations.ts';
  import { LIMITS } from '../../lib/chat/responses.ts';
  import { awaitedMachines } from '../../lib/status/awaited-machines.ts';
  import { getChat } from '../../state/context.ts';
  import type { OutgoingRequest } from '../../state/outgoing-request.ts';
  import type { Room } from '../../state/room.svelte.ts';

  const chat = getChat();

  /** Names the machines without which nothing can be confirmed, if something in this room waits. */
  let { room, hasRows }: { room: Room; hasRows: boolean } = $props();
  let names = $derived(
    chat.unconfirmed.isOffline
      ? ''
      : awaitedMachines(chat.cluster.shown?.marks ?? [], chat.committee.quorum, chat.cluster.nameOf),
  );

  /**
   * Returns true for an edit, a reaction, a vote or a deletion in this room, which has no row.
   */
  function isChange({ change, payload }: OutgoingRequest): boolean {
    if (change !== null) {
      return change.room === room.name;
    }
    const deleted = decoded(payload, (number, reader) =>
      number === NUMBERS['hide-message'] ? { name: reader.string(LIMITS), index: reader.u64() } : null,
    );
    return deleted?.name === room.name && deleted.index <= room.entries.newest;
  }
  let hasChanges = $derived(names !== '' && chat.sender.waiting.some((one) => one.isOpen && isChange(one)));
</script>

{#if names !== '' && (hasRows || hasChanges)}
  <li class="note awaited">
    <span role="status">
      Confirmation is waiting for {names}.{hasChanges ? ' Your edits, reactions, votes and deletions will appear then.' : ''}
    </span>
  </li>
{/if}
