<script lang="ts">
  import type { PinCheck } from 'outvote-client/core';
  import { toHex } from 'outvote-client/encoding';
  import { carryToSuccessor, isStillRunning, type Succession } from '../lib/committee/successor.ts';
  import { preparePending } from '../state/pending-after-move.ts';

  type Props = { change: PinCheck & { kind: 'changed' }; succession: Succession; onaccept: () => void };
  let { change, succession, onaccept }: Props = $props();
  let time = $derived(new Date(succession.timeMs).toLocaleString(undefined, { dateStyle: 'long', timeStyle: 'short' }));
  let hasFailed = $state(false);

  function accept(): void {
    const from = toHex(change.pinned.cluster);
    const to = toHex(change.shown.cluster);
    carryToSuccessor(from, to)
      .then(() => preparePending(from, to, succession.isSecondAttempt))
      .then(onaccept, () => (hasFailed = true));
  }
</script>

<main class="alone">
  <h1>This chat has moved to new machines</h1>
  <p>
    This server says that the chat has lost most of its machines, and continues from what was left. The old machines could not
    confirm that together.
  </p>
  <p>
    It has the history up to {time} (block {succession.lastBlock}). Later messages are missing, and people or devices that were
    removed later are back.
    {#if succession.isSecondAttempt}
      It replaces the machines that you accepted last time, and has nothing that was written there.
    {/if}
    {#if succession.seenBlock !== null}
      <strong>This browser has seen block {succession.seenBlock}, so something that you read or wrote may be missing.</strong>
    {/if}
  </p>
  {#await Promise.all([isStillRunning(change.pinned), succession.signer])}
    <p aria-busy="true">Checking whether the old machines respond …</p>
  {:then [isRival, signer]}
    {#if isRival}
      <p>The old machines are still running, so this server is not the real chat. Tell their owners.</p>
    {:else}
      {#if signer === null}
        <p><strong>No machine that this browser knows has signed this claim, so anybody could have made it.</strong></p>
      {:else}
        <p>The claim is signed with the key of {signer}, which is also in that machine’s backups.</p>
      {/if}
      <p>
        No messages are loaded or sent until you decide. Ask a machine’s owner whether <code>outvote status</code> shows the ID
        <code>{toHex(change.shown.cluster).slice(0, 16)}</code>. You keep your name, your devices and your encrypted rooms.
      </p>
      <p>
        Your waiting messages will be sent, but replies lose their quote. Waiting edits, reactions, deletions and reports will be
        discarded, so repeat them if necessary.
      </p>
      <button class="btn main" onclick={accept}>Continue with these machines</button>
      {#if hasFailed}<p>This browser could not store your keys for the new machines. Free some space, and try again.</p>{/if}
    {/if}
  {/await}
</main>
