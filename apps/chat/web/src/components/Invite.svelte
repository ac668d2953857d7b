<script lang="ts">
  import { untrack } from 'svelte';
  import { linkAddress } from '../lib/chat/link-address.ts';
  import { LOBBY } from '../lib/chat/rooms.ts';
  import { getChat } from '../state/context.ts';
  import { titleByName } from '../state/titles.ts';
  import Dialog from './Dialog.svelte';
  import InviteByLink from './InviteByLink.svelte';
  import LinkBox from './LinkBox.svelte';

  const chat = getChat();

  let { room }: { room: string } = $props();
  let info = $derived(chat.rooms.info(room));
  let title = $derived(titleByName(chat, room));
  let roomUrl = $derived(`${linkAddress(chat.description)}/#${encodeURIComponent(room)}`);
  let isPublic = $derived(info?.access !== 'invite-only');
  let hosts = $derived((info?.moderators ?? []).map((key) => chat.people.shown(key)).filter((name) => name !== ''));
  /** A replica's owner can invite to the lobby without a role there. */
  let mayInvite = $derived(
    info?.role === 'owner' || info?.role === 'moderator' || (room === LOBBY && chat.encryption.hosts.isOwner(chat.me)),
  );

  $effect(() => {
    if (room === LOBBY) {
      untrack(() => void chat.encryption.hosts.learn(true));
    }
  });
</script>

<Dialog title="Invite to {title}">
  {#if isPublic && !chat.isInviteOnly}
    <LinkBox url={roomUrl} isMain><p>Anyone with this link can pick a name, and read and write here.</p></LinkBox>
  {:else if !mayInvite}
    <p>
      Only this room’s owners and moderators can invite{isPublic ? ' new people' : ''}{hosts.length === 0
        ? ''
        : `: ask ${[...new Set(hosts)].join(' or ')}`}.
    </p>
    {#if isPublic}
      <LinkBox url={roomUrl}><p>The lobby’s members can open this room with this link.</p></LinkBox>
    {/if}
  {:else}
    <InviteByLink {room} {chat} />
  {/if}
</Dialog>
