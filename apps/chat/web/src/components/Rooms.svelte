<script lang="ts">
  import { decodeContent } from '../lib/chat/content.ts';
  import type { RoomInfo } from '../lib/chat/rooms.ts';
  import { previewOf } from '../lib/chat/titles.ts';
  import { draftStore, readDraft } from '../lib/chat/drafts.ts';
  import { escapeName } from '../lib/text/escape.ts';
  import { machineTime, shortTime } from '../lib/text/times.ts';
  import { blocked } from '../state/blocked.svelte.ts';
  import { getChat } from '../state/context.ts';
  import { lazy } from '../state/lazy.svelte.ts';
  import { notificationSettings } from '../state/notification-settings.svelte.ts';
  import { now } from '../state/now.svelte.ts';
  import type { Rooms } from '../state/rooms.svelte.ts';
  import { shownTitle } from '../state/titles.ts';
  import { directionOf } from '../lib/text/direction.ts';
  import { view } from '../state/view.svelte.ts';
  import LazySignedInNotice from './devices/LazySignedInNotice.svelte';
  import Avatar from './Avatar.svelte';
  import PersonName from './PersonName.svelte';
  import Icon from './Icon.svelte';
  import OfflineLabel from './OfflineLabel.svelte';
  import StatusIcon from './StatusIcon.svelte';
  import UpdateOffer from './UpdateOffer.svelte';

  const chat = getChat();

  let { rooms, isFullWidth }: { rooms: Rooms; isFullWidth: boolean } = $props();
  let name = $derived(chat.name ?? '');
  /** Each room's last unconfirmed message, which is newer than any confirmed one. */
  let waiting = $derived(new Map(rooms.list.map(({ name }) => [name, chat.unconfirmed.latestIn(name)])));
  const waitingUs = ({ name }: RoomInfo) => waiting.get(name)?.timeUs ?? 0;
  let listed = $derived(
    [...rooms.list].sort((a, b) => Number(rooms.isBlocked(a)) - Number(rooms.isBlocked(b)) || waitingUs(b) - waitingUs(a)),
  );
  /** The room list is a single tab stop. The arrow keys move between its rooms. */
  let stop = $derived(rooms.current?.name ?? rooms.list[0]?.name);

  // Record the names of direct message partners, in the same way as those of message authors.
  $effect(() => {
    rooms.list.forEach(({ direct }) => direct !== null && chat.people.noteName(direct.key, direct.name));
  });

  /**
   * Returns true if a room has no messages. Replicas send the latest message only to members, so
   * its absence alone is not enough.
   */
  const isEmpty = ({ latest, nextIndex, role }: RoomInfo) => latest === null && (nextIndex === 0 || role !== null);

  function preview(room: RoomInfo): string {
    const opened = rooms.opened.find((other) => other.name === room.name);
    const draft = (opened?.composer.draft ?? readDraft(room.name, draftStore()).text).trim();
    if (draft !== '' && opened !== rooms.current) {
      return `Draft: ${draft.slice(0, 80)}`;
    }
    const failed = [
      ...chat.sender.waiting.filter((one) => one.isOver).map((one) => one.change ?? one),
      ...chat.blobs.uploads.filter((one) => one.state === 'failed'),
    ];
    if (failed.some((one) => one.room === room.name)) {
      return 'Not sent';
    }
    const unconfirmed = waiting.get(room.name)?.waiting.entry;
    if (unconfirmed !== undefined) {
      const author = unconfirmed.key === chat.me ? 'You' : chat.people.shown(unconfirmed.key);
      return `Unconfirmed: ${previewOf(decodeContent(unconfirmed.content), author)}`;
    }
    if (room.latest === null) {
      return isEmpty(room) ? 'No messages to show' : room.access === 'public' ? 'Public room' : 'Private room';
    }
    if (room.latest.isHidden) {
      return 'A deleted message';
    }
    const { key, author, content } = room.latest;
    if (blocked.has(key)) {
      return 'A hidden message';
    }
    return previewOf(
      decodeContent(content),
      key === chat.me ? 'You' : room.direct === null ? chat.people.shown(key, author) : '',
    );
  }

  function move(event: KeyboardEvent) {
    const links = [...(event.currentTarget as HTMLElement).querySelectorAll<HTMLElement>('a')];
    const at = links.indexOf(document.activeElement as HTMLElement);
    const to = { ArrowDown: at + 1, ArrowUp: at - 1, Home: 0, End: links.length - 1 }[event.key];
    if (to !== undefined && links[to] !== undefined) {
      event.preventDefault();
      links[to].focus();
    }
  }

  function opened(event: MouseEvent, room: string) {
    if (!event.ctrlKey && !event.metaKey && !event.shiftKey) {
      event.preventDefault();
      chat.open(room);
    }
  }
</script>

<div class="rooms" role={isFullWidth ? 'main' : undefined}>
  <header class="bar" role={isFullWidth ? 'none' : undefined}>
    <svelte:element this={isFullWidth ? 'h1' : 'h2'} class="brand">
      <StatusIcon marks={['agrees', 'agrees', 'lies', 'agrees']} size={18} isLogo />Outvote
    </svelte:element>
    <button class="icon" aria-label="Your profile, {escapeName(name)}" onclick={() => (view.dialog = { kind: 'profile' })}>
      <Avatar {name} person={chat.me} size="s" />
    </button>
  </header>
  <button class="find" onclick={() => (view.dialog = { kind: 'search' })}>
    <Icon name="find" small />Search or jump to<kbd class="desk">Ctrl K</kbd>
  </button>
  <!-- The arrow keys are only a shortcut: the links also work without this handler. -->
  <!-- svelte-ignore a11y_no_noninteractive_element_interactions -->
  <nav aria-label="Rooms, latest first" onkeydown={move}>
    <ul>
      {#each listed as room (room.name)}
        {const unread = $derived(rooms.unread(room))}
        <li>
          <a
            class={['room-row', { unread: unread > 0 }]}
            href="#{encodeURIComponent(room.name)}"
            aria-current={rooms.current?.name === room.name ? 'page' : undefined}
            tabindex={room.name === stop ? 0 : -1}
            onclick={(event) => opened(event, room.name)}
          >
            <Avatar
              name={shownTitle(chat, room)}
              person={room.direct?.key}
              kind={room.direct === null ? 'room' : 'person'}
              appearance={rooms.appearances.of(room.name)}
            />
            <b class="cut">
              {#if chat.encryption.mustBeEncrypted(room.name)}<Icon name="lock" />{/if}{#if room.direct === null}<bdi>
                  {shownTitle(chat, room)}
                </bdi>{:else}<PersonName key={room.direct.key} claimed={room.direct.name} />{/if}
            </b>
            {#if waitingUs(room) === 0 && room.latest === null && (!isEmpty(room) || room.createdUs === 0)}
              <span></span>
            {:else}
              {const timeUs = $derived(waitingUs(room) || (room.latest?.timeUs ?? room.createdUs))}
              <time datetime={machineTime(timeUs)}>{shortTime(timeUs, now.ms)}</time>
            {/if}
            <p class="cut" dir={directionOf(preview(room))}>{preview(room)}</p>
            {#if unread === 0}
              <span></span>
            {:else if rooms.mentions(room) > 0}
              <span class="count"><span class="sr">You are mentioned</span><span aria-hidden="true">@</span></span>
            {:else}
              <span class={['count', { quiet: notificationSettings.level(room) === 'never' }]}>
                {unread > 99 ? '99+' : unread} <span class="sr">unread</span>
              </span>
            {/if}
          </a>
        </li>
      {/each}
    </ul>
    {#if rooms.hasListed && listed.length === 0}
      <p class="told">You are not in any room. Create one, or ask a friend for an invitation.</p>
    {/if}
  </nav>
  {#if rooms.savedMs !== null}
    <p class="slot" role="status"><OfflineLabel savedMs={rooms.savedMs} /></p>
  {:else if isFullWidth && view.hasUpdate && !rooms.hasUnsentFiles}
    <p class="slot" role="status"><UpdateOffer /></p>
  {/if}
  {#if isFullWidth && !chat.committee.demo && lazy.parts !== null}<p class="told" role="status">
      <lazy.parts.ApprovalPrompt />
    </p>{/if}
  <LazySignedInNotice />
  <div class="foot">
    <button class="btn" onclick={() => (view.dialog = { kind: 'new-room' })}><Icon name="plus" />New room</button>
    <button class="btn" onclick={() => (view.dialog = { kind: 'direct' })}><Icon name="pen" />Direct message</button>
  </div>
</div>
