<script lang="ts">
  import { titleOf } from '../lib/chat/titles.ts';
  import { getChat } from '../state/context.ts';
  import { view } from '../state/view.svelte.ts';
  import Dialog from './Dialog.svelte';

  const chat = getChat();

  /**
   * Asks a registered user who opened an invitation link to confirm, because others will see that
   * they joined.
   */
  const { invitationFlow } = chat;
  let inviter = $derived(chat.people.shown(invitationFlow.inviter));
  let room = $derived(
    invitationFlow.room === '' ? 'the room' : titleOf({ name: invitationFlow.room, direct: null }, invitationFlow.appearance),
  );
  let isBusy = $state(false);

  function join() {
    isBusy = true;
    void chat.join();
  }

  function decline() {
    invitationFlow.end();
    chat.follow();
  }
</script>

<Dialog title={invitationFlow.isOwnerLink ? 'Is this your machine?' : `Join ${room}?`} onclose={decline}>
  <p>
    {#if invitationFlow.isOwnerLink}
      This link is for the machine’s owner, and works only once. Everybody here will see that the machine is yours.
    {:else}
      {#if inviter === ''}You are invited.{:else}<bdi>{inviter}</bdi> invites you.{/if} Everybody there will see that you joined.
    {/if}
  </p>
  <div class="ends">
    <button class="btn" onclick={() => view.dismiss()}>Not now</button>
    <button class="btn main" disabled={isBusy} data-first onclick={join}>
      {invitationFlow.isOwnerLink ? 'It is mine' : 'Join'}
    </button>
  </div>
</Dialog>
