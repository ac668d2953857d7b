<script lang="ts">
  import { getChat } from '../state/context.ts';
  import { notificationSettings } from '../state/notification-settings.svelte.ts';
  import type { Room } from '../state/room.svelte.ts';
  import { view } from '../state/view.svelte.ts';
  import DeviceReminder from './devices/DeviceReminder.svelte';
  import EncryptionOffer from './encryption/EncryptionOffer.svelte';
  import ApprovalPrompt from './machines/ApprovalPrompt.svelte';
  import UpdateOffer from './UpdateOffer.svelte';

  const chat = getChat();

  /**
   * The status line while nothing is wrong. It asks one question at a time. The reminder of an
   * unused device has a line of its own, because an unanswered question must not hide it.
   */
  let { room }: { room: Room } = $props();
  const isDemo = chat.committee.demo;
</script>

<div class="grow offers">
  <div>
    {#if isDemo}{@render question()}{:else}<ApprovalPrompt>{@render question()}</ApprovalPrompt>{/if}
  </div>
  <div><DeviceReminder /></div>
</div>

{#snippet question()}
  {#if view.hasUpdate && !chat.rooms.hasUnsentFiles}
    <UpdateOffer />
  {:else if chat.devices.wantsCode && view.dialog?.kind !== 'recovery'}
    <div class="offer">
      <span class="desk grow">Save a recovery code, which restores your account on a new device?</span>
      <span class="phone grow">Save a recovery code?</span>
      <button class="link wide" onclick={() => (view.dialog = { kind: 'recovery' })}>Yes</button>
      <button class="link wide" onclick={() => chat.devices.declineCode()}>No</button>
    </div>
  {:else if notificationSettings.isRefused && notificationSettings.permission === 'denied'}
    <span>Your browser blocks notifications.</span>
    <button class="link" onclick={() => (view.dialog = { kind: 'notices' })}>What to do</button>
  {:else if chat.agreed !== null && notificationSettings.isUndecided && !notificationSettings.isRefused}
    <div class="offer">
      <span class="desk grow">Get a notification when somebody replies?</span>
      <span class="phone grow">Get notified of replies?</span>
      <button class="link wide" onclick={() => notificationSettings.allow()}>Yes</button>
      <button class="link wide" onclick={() => notificationSettings.decline()}>No</button>
    </div>
  {:else if !isDemo && chat.encryption.canEncrypt(room.name)}
    <EncryptionOffer room={room.name} />
  {/if}
{/snippet}

<style>
  .offers,
  .offers > div,
  .offer {
    display: flex;
    gap: var(--s2);
  }
  .offers {
    flex-direction: column;
  }
  .offers > div {
    align-items: center;
  }
  .offers > div:not(:has(:global(*))) {
    display: none;
  }
  /* A question has its own frame, so that it does not look like a part of the last message. */
  .offer {
    flex: 1;
    align-items: center;
    margin-top: var(--s1);
    padding: 6px var(--s3);
    border: 1px solid var(--line);
    border-radius: var(--r-m);
    background: var(--side);
    color: var(--ink);
  }
</style>
