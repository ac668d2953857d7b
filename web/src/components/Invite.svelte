<script lang="ts">
  import { home } from '../lib/home.ts';
  import { getChat } from '../state/context.ts';
  import { titleByName } from '../state/titles.ts';
  import Dialog from './Dialog.svelte';
  import InviteByLink from './InviteByLink.svelte';
  import InviteByName from './InviteByName.svelte';
  import LinkBox from './LinkBox.svelte';

  const chat = getChat();

  let { room }: { room: string } = $props();
  let info = $derived(chat.rooms.info(room));
  let title = $derived(titleByName(chat, room));
  let isPublic = $derived(info?.access !== 'invite-only');
  let hosts = $derived((info?.moderators ?? []).map((key) => chat.people.shown(key)).filter((name) => name !== ''));
  /** Older replicas know no links that end. */
  let hasLinks = $derived(chat.version > 2);

  // They may have learned it since the page came.
  void chat.learnVersion();
</script>

<Dialog title="Invite to {title}">
  {#if isPublic || !hasLinks}
    {#if !isPublic}<InviteByName {room} />{/if}
    <LinkBox url="{home()}/#{encodeURIComponent(room)}" isMain={isPublic}>
      <p>
        {isPublic
          ? 'Whoever opens this link can pick a name, and read and write here.'
          : 'Here they find the room, once you let them in.'}
      </p>
    </LinkBox>
  {:else if info?.role === 'member'}
    <p>Only those who look after this room can invite{hosts.length === 0 ? '' : `: ask ${[...new Set(hosts)].join(' or ')}`}.</p>
  {:else}
    <InviteByLink {room} {chat} />
  {/if}
</Dialog>
