<script lang="ts">
  import { copy } from '../lib/browser/copy.ts';
  import { hasRandomName, isDirect, LOBBY } from '../lib/chat/rooms.ts';
  import { escapeName } from '../lib/text/escape.ts';
  import { baseUrl, isLocal } from 'outvote-client/browser';
  import { sentence } from '../lib/text/english.ts';
  import { getChat } from '../state/context.ts';
  import { lazy } from '../state/lazy.svelte.ts';
  import type { Room } from '../state/room.svelte.ts';
  import { view } from '../state/view.svelte.ts';
  import Icon from './Icon.svelte';

  const chat = getChat();

  let { room }: { room: Room } = $props();
  /** The delay before loading placeholders appear, so that a fast response shows none. */
  const LATE_MS = 300;
  let isLate = $state(false);
  const COPIED_MS = 2_000;
  let info = $derived(chat.rooms.info(room.name));
  let direct = $derived(info?.direct);
  let wasMember = $derived(chat.encryption.marks.of(room.name)?.seen !== undefined || chat.rooms.reading.hasPosition(room.name));
  /** Whether anyone can join with only the room's URL, without an invitation. */
  let isPublic = $derived(info?.access === 'public' && !chat.isInviteOnly);
  let hasLink = $derived(isPublic || (info?.role ?? 'member') !== 'member');
  let offersPoll = $derived(chat.committee.demo && room.name === LOBBY && !chat.isUpgrading);
  let isCopied = $state(false);
  let isLocalLink = $state(false);
  const invite = () => (view.dialog = { kind: 'invite', room: room.name });

  async function copyInvitation() {
    const links = isPublic ? null : new (await import('./lazy.ts')).Links(room.name, chat);
    await links?.begin();
    const url = links === null ? `${baseUrl()}/#${encodeURIComponent(room.name)}` : links.shown?.url;
    if (url !== undefined && (await copy(url))) {
      links?.give();
      isCopied = true;
      isLocalLink = isLocal(url);
      setTimeout(() => (isCopied = false), COPIED_MS);
    } else {
      // Some browsers allow copying only immediately after a click. Fall back to the invitation
      // dialog, which shows the link.
      invite();
    }
  }

  $effect(() => {
    const timer = setTimeout(() => (isLate = true), LATE_MS);
    return () => clearTimeout(timer);
  });
</script>

{#if room.error !== ''}
  <div class="empty" role="alert">
    {#if room.isClosed && room.isBanned}
      <h2>You cannot read this room</h2>
      <p>{escapeName(sentence(room.error))}</p>
    {:else if room.isClosed && wasMember}
      <h2>You are no longer in this room</h2>
      <p>To come back, ask a member for an invitation.</p>
    {:else if room.isClosed}
      <h2>
        {#if hasRandomName(room.name) || isDirect(room.name)}This room{:else}The room “<bdi>{escapeName(room.name)}</bdi>”{/if}
        is private or does not exist
      </h2>
      <p>Look for it in the list, or ask for an invitation.</p>
    {:else}
      <h2>Messages could not be loaded</h2>
      <p>If this continues, reload the page. Reason: {escapeName(sentence(room.error))}</p>
    {/if}
  </div>
{:else if room.isLoaded}
  <div class="empty">
    <h2>Hello, <bdi>{escapeName(chat.name ?? '')}</bdi></h2>
    {#if direct}
      <p>No messages yet. Say hello to <bdi>{chat.people.shown(direct.key, direct.name)}</bdi>.</p>
    {:else}
      <p>
        {(info?.floor ?? 0) > 0
          ? 'Messages from before you joined are hidden. You will see new ones. Say hello.'
          : 'Nobody has written here yet. Say hello, or invite a friend.'}
      </p>
      {#if offersPoll && lazy.parts !== null}<lazy.parts.DemoPoll {room} />{/if}
      {#if hasLink}
        <button class="btn" onclick={copyInvitation}>
          <Icon name={isCopied ? 'check' : 'copy'} />{isCopied ? 'Copied' : 'Copy the invitation'}
        </button>
        {#if isLocalLink}<p class="t13">
            The link only works on this computer. <button class="link" onclick={invite}>What to do</button>
          </p>{/if}
      {/if}
    {/if}
  </div>
{:else if isLate}
  <ol aria-busy="true" aria-label="Loading">
    {#each [180, 320, 240] as length (length)}
      <li class="m" aria-hidden="true">
        <span class="face"></span>
        <div class="body">
          <span class="bone" style:width="80px"></span><br /><span class="bone" style:width="{length}px"></span>
        </div>
      </li>
    {/each}
  </ol>
{/if}
