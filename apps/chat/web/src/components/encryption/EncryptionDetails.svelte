<script lang="ts">
  import { isLocal } from 'outvote-client/browser';
  import { hasRandomName } from '../../lib/chat/rooms.ts';
  import { escapeName } from '../../lib/text/escape.ts';
  import { safetyNumber } from '../../lib/encryption/digests.ts';
  import { newestId } from '../../lib/encryption/roster.ts';
  import { getChat } from '../../state/context.ts';
  import { outsiderServing } from '../../state/encryption/outsiders.ts';
  import { nameEncryptedRoom } from '../../state/encryption/inviting.ts';

  const chat = getChat();

  /**
   * Shows who could read a private room besides its members, with the proof available on request.
   */
  let { room }: { room: string } = $props();
  let encryptedRoom = $derived(chat.encryption.known(room));
  let host = $derived(outsiderServing(chat, room));
  /**
   * A replica chooses its own name, so trust only the replica owner that is recorded in the chat.
   */
  let isServerKnown = $derived.by(() => {
    const { serving } = chat.cluster;
    return chat.committee.demo || (serving !== null && (isLocal() || chat.encryption.hosts.ownerOf(serving) !== null));
  });
  let isAsked = $state(false);
  let isBusy = $state(false);
  let errorText = $state('');
  let digits = $derived(
    encryptedRoom === undefined || encryptedRoom.number === 0 ? '' : safetyNumber(newestId(encryptedRoom.checked)),
  );
  /**
   * K9: the newest room key that this device should have received but has not been able to decrypt.
   */
  let missing = $derived.by(() => {
    const number = isAsked ? encryptedRoom?.missing.at(-1) : undefined;
    const maker = encryptedRoom?.checked.rotations[(number ?? 0) - 1]?.person;
    return maker === undefined
      ? ''
      : `This device could not decrypt room key ${number}, made by ${chat.people.shown(maker) || 'a former member'}. It has asked the other members for the key.`;
  });

  async function seal() {
    isBusy = true;
    errorText = await nameEncryptedRoom(chat, room);
    isBusy = false;
  }
</script>

<div class="readers t13 dim">
  {#if chat.encryption.mustBeEncrypted(room)}
    <p>
      Messages and files are end-to-end encrypted. The machines store them but cannot read them.
      {#if !hasRandomName(room) && (encryptedRoom?.checked.rotations[0]?.index ?? 0) > 0}This does not cover messages from before
        encryption was turned on.{/if}
    </p>
    <p>
      As with any web app, you must trust the server that delivers this page, because a modified page could read your messages.
      {#if host !== null}That server belongs to {host}, who is not in this room.{:else if !isServerKnown}
        The owner of that server is unknown, and may be somebody who is not in this room.{/if}
      To avoid this, open the chat from your own machine or use <code>outvote chat</code> in a terminal.
    </p>
  {/if}
  {#if digits !== ''}
    <button class="link" aria-expanded={isAsked} onclick={() => (isAsked = !isAsked)}>View safety number</button>
    {#if isAsked}
      <p class="digits"><span aria-hidden="true">{digits}</span><span class="sr">{[...digits].join(' ')}</span></p>
      <p>
        Compare this safety number with the other members, in person or by phone. If it matches, you all see the same list of
        people who can read this room. The number changes when somebody joins or leaves, and every week.
      </p>
      {#if missing !== ''}<p>{missing}</p>{/if}
    {/if}
  {:else if !chat.encryption.mustBeEncrypted(room)}
    <p>This room is not encrypted. Anyone who runs one of the machines could read this room, too.</p>
    {#if chat.encryption.canEncrypt(room)}<button class="link" disabled={isBusy} onclick={seal}>
        Turn on end-to-end encryption
      </button>{/if}
    {#if errorText !== ''}<p role="alert">{escapeName(errorText)}</p>{/if}
  {/if}
</div>

<style>
  .readers {
    display: grid;
    justify-items: start;
    gap: var(--s2);
  }
  .link {
    padding: 6px 0;
  }
  .digits {
    color: var(--ink);
    font: var(--t17);
    font-variant-numeric: tabular-nums;
  }
</style>
