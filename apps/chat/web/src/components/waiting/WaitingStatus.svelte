<script lang="ts">
  import { HttpError } from 'outvote-client/core';
  import { areEqual } from 'outvote-client/encoding';
  import { copy } from '../../lib/browser/copy.ts';
  import { encodeOperation } from '../../lib/chat/operations.ts';
  import { withdrawalIndex } from '../../lib/chat/withdrawal.ts';
  import { escapeName } from '../../lib/text/escape.ts';
  import { getChat } from '../../state/context.ts';
  import { isRoomReplaced, reasonOf } from '../../state/failure-reasons.ts';
  import type { OutgoingRequest } from '../../state/outgoing-request.ts';
  import type { Room } from '../../state/room.svelte.ts';
  import type { WaitingRow } from '../../state/unconfirmed/waiting-row.ts';
  import { view } from '../../state/view.svelte.ts';
  import Icon from '../Icon.svelte';

  const chat = getChat();

  /**
   * Says where a waiting message is. For one from this device, nothing is shown unless sending is
   * slow or has failed.
   */
  let { room, row }: { room: Room; row: WaitingRow } = $props();
  let one = $derived(row.waiting.own);
  let isCopied = $state(false);

  const DISK_FULL = new HttpError(507, 'disk-full').message;

  function statusOf(one: OutgoingRequest): string {
    const reason = reasonOf(one);
    const { shown } = chat.cluster;
    const place = one.nonce === null ? ' Only on this device.' : '';
    if (chat.isUpgrading && one.nonce === null) {
      return `Will be sent after the upgrade.${place}`;
    } else if (one.state.kind === 'unproven') {
      return 'Not confirmed yet. Checking with the other machines.';
    } else if (reason === DISK_FULL) {
      return `Waiting, because ${reason}.`;
    } else if (one.isHandedOver) {
      return 'Handed to a machine. Not confirmed yet.';
    } else if (chat.unconfirmed.isOffline) {
      return `Will be sent ${chat.unconfirmed.whenConnected}.${place}`;
    } else if (shown?.trust.isEnough === false || one.state.kind === 'pending') {
      const cause = chat.encryption.known(room.name)?.seal?.isOutdated ? ' until the room has a new key' : '';
      return one.nonce === null ? `Only on this device${cause}. Keep the app open.` : 'Still sending. Keep the app open.';
    }
    return '';
  }

  /** U4: returns true once a replica has the withdrawal, which then needs no open app. */
  function isWithdrawalStored({ signedPayload }: OutgoingRequest): boolean {
    const index = signedPayload === null ? 0 : withdrawalIndex(signedPayload);
    const withdrawal = encodeOperation({ kind: 'hide-message', room: room.name, index });
    return chat.sender.waiting.some(({ payload, isHandedOver }) => isHandedOver && areEqual(payload, withdrawal));
  }

  function dismiss() {
    void (one === null ? chat.unconfirmed.inbox?.dismiss(row) : chat.sender.dismiss(one));
  }

  /** Moves the text back into the composer, in front of any newer draft. */
  function edit() {
    room.composer.putBack(row.text);
    dismiss();
  }

  /** G96: the text returns to the composer, so that the user decides again whether to send it. */
  async function stay() {
    const { kind } = await chat.sender.send({ kind: 'stay-in-room', room: room.name }).end;
    if (kind === 'agreed') {
      edit();
    }
  }
</script>

{#if one === null}
  {#if row.waiting.state === 'rejected'}
    Withdrawn: the machines did not accept this message. <button class="link" onclick={dismiss}>Remove</button>
  {:else if row.waiting.state === 'waiting'}Unconfirmed{/if}
{:else if one.isOver && one.isWithdrawn}
  The machines no longer have proof that this was deleted. If it is still in the room, delete it yourself.
  <button class="link" onclick={dismiss}>Remove</button>
{:else if one.isOver}
  {one.state.kind === 'lost' ? 'Not confirmed' : 'Not sent'}: {escapeName(reasonOf(one))}.
  {#if isRoomReplaced(one)}<button class="link" onclick={stay}>Keep using this room</button>{/if}
  {#if room.isClosed}
    <button class="link" onclick={async () => (isCopied = await copy(row.text))}>{isCopied ? 'Copied' : 'Copy'}</button>
  {:else if row.poll === undefined}
    <button class="link" onclick={edit}>Edit</button>
  {/if}
  <button class="link" onclick={dismiss}>Remove</button>
  {#if one.state.kind === 'rejected' && one.nonce !== null}
    {const nonce = $derived(one.nonce)}
    <button class="link" onclick={() => (view.dialog = { kind: 'refusal', nonce })}>Proof</button>
  {/if}
{:else if one.isWithdrawn}
  Will be deleted when the machines are back{!isWithdrawalStored(one) ? ' and this app is open' : ''}. Others may see it until
  then.
{:else if statusOf(one) !== ''}
  {const request = $derived(one)}
  {#if one.isHandedOver}<Icon name="clock" small />{/if}{statusOf(one)}
  <button class="link" onclick={() => chat.sender.withdraw(request)}>{one.nonce === null ? 'Cancel' : 'Delete'}</button>
{/if}
