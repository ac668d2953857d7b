<script lang="ts">
  import { untrack } from 'svelte';
  import { readRegistered } from '../lib/chat/entries.ts';
  import { titleOf } from '../lib/chat/titles.ts';
  import { escapeName, typedName } from '../lib/text/escape.ts';
  import { failureMessage } from '../state/actions.ts';
  import { getChat } from '../state/context.ts';
  import { lazy } from '../state/lazy.svelte.ts';
  import { nameFromBefore } from '../state/restart-name.ts';
  import type { OutgoingRequest } from '../state/outgoing-request.ts';
  import Avatar from './Avatar.svelte';
  import LazyStorageWarning from './LazyStorageWarning.svelte';
  import WelcomeLayout from './WelcomeLayout.svelte';

  const chat = getChat();

  /** Limits the search for a numbered alternative to a name that is taken. */
  const MAX_TRIES = 20;

  let name = $state(chat.nameBefore);
  let field = $state<HTMLInputElement | null>(null);
  let registering = $state.raw<OutgoingRequest | null>(null);
  let sending = $derived(registering ?? chat.invitationFlow.sending);
  let isBusy = $state(false);
  let isOnline = $state(true);
  let errorText = $state('');
  /** An available name that is similar to the requested name. */
  let free = $state('');
  let taken = $state('');
  /** Whether `taken` only looks like a name, as when a user types her own in lower case. */
  let isSimilar = $state(false);

  const { committee } = chat;
  let isTrusting = $derived(committee.mode === 'federated');

  /** The inviter's display name, if it is known. */
  let inviter = $derived(chat.people.shown(chat.invitationFlow.inviter));
  let isGuest = $derived(chat.invitationFlow.invitation !== null);
  let { isOwnerLink } = $derived(chat.invitationFlow);
  let room = $derived(titleOf({ name: chat.invitationFlow.room, direct: null }, chat.invitationFlow.appearance));

  $effect(() => untrack(() => field)?.focus());

  /** Returns the requested name with the first number that nobody has taken. */
  async function findFree(wanted: string): Promise<string> {
    for (let at = 2; at < MAX_TRIES; at += 1) {
      const free = `${wanted}${at}`;
      if ((await chat.people.keyOf(free)) === null) {
        return free;
      }
    }
    return '';
  }

  async function register(wanted: string) {
    registering = chat.sender.send({ kind: 'register', name: wanted });
    return { end: await registering.end, room: null };
  }

  async function take(wanted: string) {
    const { invitationFlow } = chat;
    if (wanted === '' || isBusy) {
      return;
    }
    errorText = '';
    free = '';
    taken = '';
    isBusy = true;
    invitationFlow.errorText = '';
    const { invitation } = invitationFlow;
    chat.devices.expectCode();
    const { end, room } = invitation === null ? await register(wanted) : await invitationFlow.redeem(chat, invitation, wanted);
    if (end.kind === 'agreed') {
      // Replicas normalize names. Their reply to redeeming an invitation omits the normalized name,
      // so it is queried in that case.
      const { answer } = end.verdict;
      const kept = ('done' in answer && readRegistered(answer.done)) || (await chat.source.nameOf(chat.me));
      await chat.welcome(kept ?? wanted, room);
    } else if (end.kind === 'rejected' && ['name-taken', 'name-too-similar'].includes(end.code)) {
      free = await findFree(wanted);
      isSimilar = end.code === 'name-too-similar';
      taken = wanted;
    } else if (invitationFlow.errorText === '') {
      errorText = failureMessage(end);
    }
    isBusy = false;
  }

  // After the demo restarts, reuse the visitor's previous name.
  $effect(() => {
    const before = untrack(nameFromBefore);
    if (before !== '') {
      name = before;
      void take(before);
    }
  });

  function submit(event: SubmitEvent) {
    event.preventDefault();
    void take(typedName(name));
  }
</script>

<svelte:window bind:online={isOnline} />

<WelcomeLayout>
  {#if isGuest && isOwnerLink}
    <h1 aria-live="polite">Join as this machine’s owner</h1>
  {:else if isGuest}
    <div class="pair">
      {#if inviter !== ''}<Avatar name={chat.people.nameOf(chat.invitationFlow.inviter)} size="l" />{/if}
      {#if room !== ''}<Avatar name={room} kind="room" size="l" appearance={chat.invitationFlow.appearance} />{/if}
    </div>
    <h1 class="invitation" aria-live="polite">
      {#if inviter === ''}You are invited{:else}<bdi>{inviter}</bdi> invites you{/if}
      {#if room !== ''}to <bdi>{room}</bdi>{/if}
    </h1>
  {:else}
    <div
      class="tell"
      role="img"
      aria-label={isTrusting
        ? 'All machines show the same message: “at 7”.'
        : 'Three machines show the message “at 7”. One shows “at 9”, and is outvoted.'}
    >
      {#each isTrusting ? Array.from({ length: Math.min(4, committee.n) }, () => 'at 7') : ['at 7', 'at 7', 'at 9', 'at 7'] as sample, at (at)}
        <figure class={{ no: sample === 'at 9' }}>
          <span>{sample}</span>
          <svg
            width="56"
            height="36"
            viewBox="0 0 56 36"
            fill="none"
            stroke="var(--edge)"
            stroke-width="1.6"
            stroke-linecap="round"
            aria-hidden="true"
          >
            <rect x="9" y="2" width="38" height="26" rx="4" /><path d="M3 33h50" />
          </svg>
        </figure>
      {/each}
    </div>
    <h1>
      {isTrusting
        ? `A group chat on ${committee.n === 1 ? 'one machine' : 'machines that trust each other'}`
        : 'A group chat that no single machine can rewrite'}
    </h1>
  {/if}
  {#if isGuest && lazy.parts !== null}<lazy.parts.UsualAddress />{/if}
  {#if chat.invitationFlow.errorText !== '' || (chat.wasReset && !isGuest)}
    <p class="invited" role="status">
      {escapeName(chat.invitationFlow.errorText) || 'The demo was reset, and the chat is empty. Pick your name again.'}
    </p>
  {/if}
  <LazyStorageWarning />
  <form onsubmit={submit}>
    <input
      class="field"
      bind:this={field}
      bind:value={name}
      aria-label="Your name"
      aria-describedby="about-name"
      placeholder="Your name"
      autocomplete="nickname"
      spellcheck="false"
      maxlength="64"
      required
    />
    <button
      class={['btn', { main: chat.invitationFlow.errorText === '' }]}
      disabled={isBusy && (sending === null || sending.state.kind === 'sending')}
    >
      {isGuest ? 'Join' : 'Start chatting'}
    </button>
  </form>
  <p class="answer" id="about-name" role="status">
    {#if taken !== ''}
      <span class="said">{isSimilar ? 'A name like' : 'The name'} <bdi>{escapeName(taken)}</bdi> is taken. Is that you?</span>
    {:else if errorText !== ''}
      {escapeName(errorText)}
    {:else if isBusy && (sending?.state.kind === 'pending' || sending?.state.kind === 'unproven')}
      {isOnline
        ? 'Waiting for the other machines. You will join as soon as enough of them are online.'
        : 'You are offline. You will join when you are back online.'}
    {:else if chat.isUpgrading}
      This chat is upgrading. You can join when its machines have finished.
    {:else if !isBusy}
      <span class="dim">Pick a name. It cannot be changed later.</span>
    {/if}
  </p>
  {#if taken !== ''}
    <div class="asks">
      <button class="btn" onclick={() => (chat.devices.signInMethod = 'device')}>Yes, that is me</button>
      {#if free !== ''}<button class="btn" onclick={() => take(free)}>
          <span class="cut">No, I am <bdi>{escapeName(free)}</bdi></span>
        </button>{/if}
    </div>
  {/if}
  <small>
    {#if isGuest && chat.invitationFlow.isRoomEncrypted}
      {isSecureContext
        ? 'This room is end-to-end encrypted: only its members can read what you write.'
        : 'This room is end-to-end encrypted. But this address has no HTTPS, so an attacker in your network could change the web app to read your messages.'}
    {:else if !isSecureContext}
      This address has no HTTPS, so others in your network can read public rooms and tamper with this page.
    {/if}
    {isTrusting ? 'This chat cannot detect false data from its own machines.' : ''}
  </small>
  {#if taken === ''}
    <small class="been">
      {#if isGuest && inviter !== ''}
        Are you <bdi>{inviter}</bdi>, or a member on another device? Sign in here with your existing account.
      {:else}
        Already have an account in this chat?
      {/if}
      <br />
      <button class="link" onclick={() => (chat.devices.signInMethod = 'device')}>Link this device</button>
      <button class="link" onclick={() => (chat.devices.signInMethod = 'code')}>Use a recovery code</button>
    </small>
  {/if}
</WelcomeLayout>
