<script lang="ts">
  import { linkAddress } from '../lib/chat/link-address.ts';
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
</script>

<Dialog title="Invite to {title}">
  {#if isPublic && !chat.isInviteOnly}
    <LinkBox url={roomUrl} isMain><p>Anyone with this link can pick a name, and read and write here.</p></LinkBox>
  {:else if info?.role !== 'owner' && info?.role !== 'moderator'}
    <p>
      Only this room’s owners and moderators can invite{isPublic ? ' new people' : ''}{hosts.length === 0
        ? ''
        : `: ask ${[...new Set(hosts)].join(' or ')}`}.
    </p>
    {#if isPublic}
      <LinkBox url={roomUrl}><p>People who are already in the chat can open this room with this link.</p></LinkBox>
    {/if}
  {:else}
    <InviteByLink {room} {chat} />
  {/if}
</Dialog>
