<script lang="ts">
  import { tick, untrack } from 'svelte';
  import { MediaQuery } from 'svelte/reactivity';
  import type { Row } from '../lib/chat/albums.ts';
  import { isProvisional, provisionalIndex } from '../lib/chat/order.ts';
  import type { Item, MessageItem } from '../lib/chat/timeline.ts';
  import { describeFile } from '../lib/chat/titles.ts';
  import { placeOf, startOf } from '../lib/browser/rows.ts';
  import { seenRows } from '../lib/browser/seen-rows.ts';
  import { plural } from '../lib/text/english.ts';
  import { blocked } from '../state/blocked.svelte.ts';
  import { getChat } from '../state/context.ts';
  import { lazy } from '../state/lazy.svelte.ts';
  import type { Room } from '../state/room.svelte.ts';
  import { asDeleted, type WaitingRow } from '../state/unconfirmed/waiting-row.ts';
  import { VisibleRows } from '../state/visible-rows.ts';
  import { PHONE, view } from '../state/view.svelte.ts';
  import { Viewport } from '../state/viewport.svelte.ts';
  import Empty from './Empty.svelte';
  import Icon from './Icon.svelte';
  import MessageRow from './MessageRow.svelte';

  const chat = getChat();

  let { room, title, onleave }: { room: Room; title: string; onleave: () => void } = $props();
  /** Within this many pixels of the bottom, the list scrolls automatically to show new messages. */
  const NEAR = 60;
  /** The distance in pixels between the top of the list and the target of a jump. */
  const BELOW = 96;
  /** Scrolling counts as finished after this pause. Other work is deferred until then. */
  const REST_MS = 100;
  /** During continuous scrolling, visible messages are still marked as read at this interval. */
  const POLL_MS = 1_000;

  let scroller = $state<HTMLElement | null>(null);
  let list = $state<HTMLElement | null>(null);
  let width = $state(0);
  let active = $state<number | null>(null);
  let visibility = $state<DocumentVisibilityState>('visible');

  /** U4: a withdrawn message stays hidden between its confirmation and its deletion. */
  let withdrawn = $derived(chat.unconfirmed.inbox?.withdrawnIn(room.name).join() ?? '');
  const withoutWithdrawn = (rows: readonly Item[]) =>
    withdrawn === ''
      ? rows
      : rows.map((row) => (row.kind === 'message' && withdrawn.split(',').includes(`${row.index}`) ? asDeleted(row) : row));
  let confirmed = $derived(withoutWithdrawn(room.items));
  let items = $derived<readonly Row[]>(lazy.parts?.withAlbums(confirmed, room.firstNew) ?? confirmed);
  /** The index of a row's last message. Only an album has several. */
  const endOf = (row: Row | undefined) => (row?.album?.at(-1) ?? row)?.index ?? -1;
  const holds = (row: Row, index = -1) => row.index <= index && index <= endOf(row);
  const viewport = new Viewport(() => items);
  const visibleRows = new VisibleRows(chat.people);
  let recent = $derived(withoutWithdrawn(room.entries.recent));
  let pending = $derived(room.hasLater ? [] : chat.unconfirmed.rowsOf(room));
  let readers = $derived(chat.readMarks?.readersByRow(room, items, pending));
  /** The last messages, by a key that their confirmation does not change (U18). */
  let newest = $derived.by(() => {
    const keyOf = (row: Item | WaitingRow) => {
      const id = 'waiting' in row ? row.waiting.id : room.entries.idOf(row.index);
      return id !== undefined && ('waiting' in row || chat.announced.has(provisionalIndex(id))) ? id : row.index;
    };
    const rows = [...recent.slice(-3), ...pending].slice(-3).filter((row) => !('waiting' in row) || row.key !== chat.me);
    return new Map(rows.map((row) => [keyOf(row), row]));
  });
  /** Changes whenever the status below a waiting message may change its height. */
  let pendingLayout = $derived(
    pending.length + chat.sender.waiting.length > 0 && [
      chat.cluster.shown,
      chat.sender.waiting.map((one) => [one.state, one.isHandedOver, one.isWithdrawn]),
    ],
  );
  /** The room's uploads, except those whose message has just appeared. */
  let uploads = $derived(
    chat.blobs.uploads.filter(
      (one) =>
        one.room === room.name &&
        !recent.some((item) => item.kind === 'message' && item.key === chat.me && item.file?.file === one.blobId),
    ),
  );
  /** Changes whenever the uploads' rows may change their height, as when a progress bar appears. */
  let uploadLayout = $derived(`${lazy.parts === null} ${uploads.map((one) => `${one.state} ${one.sentBytes > 0}`).join()}`);
  let latestOwn = $derived(recent.findLast((item) => item.kind === 'message' && item.key === chat.me)?.index);
  /** Notes, deleted messages and the user's own messages are never unread. */
  const unreadFrom = (rows: readonly Item[], index: number) =>
    rows.slice(startOf(rows, index)).filter((item) => item.kind === 'message' && !item.isDeleted && item.key !== chat.me);
  /** Whether the unread messages begin before the loaded ones. */
  let isNewEarlier = $derived(items.length > 0 && room.hasEarlier && (room.firstNew ?? Infinity) < room.entries.start);
  let firstNew = $derived(room.firstNew === null || isNewEarlier ? undefined : unreadFrom(items, room.firstNew)[0]?.index);
  let news = $derived.by(() => {
    const next = chat.rooms.reading.next(room.name);
    const info = chat.rooms.info(room.name);
    const loaded = unreadFrom(recent, next).length + chat.rooms.unconfirmed(room.name).length;
    return next < room.entries.first && info !== undefined ? Math.max(loaded, chat.rooms.unread(info)) : loaded;
  });

  const phone = new MediaQuery(PHONE, false);
  /** On a phone every dialog covers the messages, and elsewhere a picture or a video does. */
  let isCovered = $derived(view.dialog !== null && (phone.current || ['picture', 'video'].includes(view.dialog.kind)));
  let isOnScreen = $derived(visibility === 'visible' && viewport.height > 0 && !isCovered);
  /**
   * A read position covers all earlier messages. It therefore stays until the first unread message
   * has been on the screen, or the user has chosen to move on.
   */
  let isAwaitingFirstNew = true;
  /** The number of queries for what has arrived while the messages were off the screen. */
  let catchingUp = $state(0);

  let idleTimer: ReturnType<typeof setTimeout> | undefined;
  let checkedAtMs = 0;
  /** Whether the user has touched the list. Until then, only the browser can have scrolled it. */
  let isSteered = false;

  /** Handles scrolling. It runs once per frame while the user scrolls. */
  function scrolled() {
    if (scroller === null) {
      return;
    }
    const { scrollTop, scrollHeight, clientHeight } = scroller;
    viewport.scrolled(scrollTop, !room.hasLater && scrollHeight - scrollTop - clientHeight < NEAR);
    room.isFollowed = viewport.isAtEnd;
    loadMore();
    isAwaitingFirstNew &&= !(viewport.isMoving && isSteered);
    if (viewport.isMoving && Date.now() - checkedAtMs > POLL_MS) {
      updateVisible();
    }
    clearTimeout(idleTimer);
    idleTimer = setTimeout(rest, REST_MS);
  }

  function rest() {
    idleTimer = undefined;
    if (scroller !== null && viewport.height > 0) {
      // A list that is too short to scroll counts as scrolled to the end.
      viewport.isAtEnd ||= !room.hasLater && scroller.scrollHeight - scroller.scrollTop - scroller.clientHeight < NEAR;
    }
    if (viewport.isMoving) {
      activatePointed();
    }
    viewport.isMoving = false;
    room.isFollowed = viewport.isAtEnd;
    updateVisible();
  }

  /** Marks the visible messages as read. */
  function updateVisible() {
    checkedAtMs = Date.now();
    visibleRows.update(viewport.shown, viewport.isMoving);
    if (!isOnScreen || !room.isLoaded || scroller === null || catchingUp > 0) {
      return;
    }
    const seen = seenRows(scroller);
    isAwaitingFirstNew &&= isNewEarlier || (firstNew === undefined ? !hasLatest() : !seen.includes(firstNew));
    if (isAwaitingFirstNew) {
      return;
    }
    const last = seen.at(-1);
    const isAllSeen = !room.hasLater && last === items.at(-1)?.index;
    const lowest = isAllSeen ? room.entries.newest : endOf(viewport.shown.find(({ index }) => index === last));
    chat.rooms.reading.markRead(room.name, lowest + 1);
    if (viewport.isAtEnd) {
      const others = pending.filter(({ key }) => key !== chat.me).map(({ index }) => index);
      void (chat.announced.add(room.name, others, true) && chat.notifier.follow());
    }
  }

  /** Returns false while the unread messages that the room list knows of are still loading. */
  const hasLatest = () => room.firstNew === null || room.entries.newest >= (chat.rooms.info(room.name)?.latest?.index ?? -1);

  /** Moves the line "New" to the first unread message, and shows it instead of the end. */
  function returnToUnread() {
    const next = chat.rooms.reading.next(room.name);
    if (viewport.isAtEnd && unreadFrom(recent, next).length > 0) {
      room.firstNew = next;
      isAwaitingFirstNew = true;
      if (firstNew !== undefined && wanted === undefined) {
        viewport.keep(firstNew, BELOW);
      }
    }
  }

  /** A device that has slept learns only now what it has missed. */
  async function catchUp() {
    catchingUp += 1;
    returnToUnread();
    await room.refresh();
    returnToUnread();
    catchingUp -= 1;
  }

  const hasTarget = untrack(() => view.target?.room === room.name);
  let wasOnScreen = false;
  $effect(() => {
    if (isOnScreen) {
      isSteered = false;
      // A room that has just opened is up to date, unless a notification has woken the device.
      void untrack(() => (wasOnScreen || hasTarget || (room.isLoaded && news > 0 && room.firstNew === null)) && catchUp());
      wasOnScreen = true;
    }
  });

  function loadMore() {
    if (room.isLoading) {
      return;
    }
    if (room.hasEarlier && viewport.edge < 2 * viewport.height) {
      void room.loadPage('earlier');
    } else if (room.hasLater && viewport.below < 2 * viewport.height) {
      void room.loadPage('later');
    }
  }

  export async function toEnd() {
    isAwaitingFirstNew = false;
    wanted = undefined;
    room.closeWindow();
    viewport.follow();
    await tick();
    place();
  }

  /** Scrolls by a little less than the list's height, so that a line or two stay in view. */
  export function turnPage(direction: -1 | 1) {
    isSteered = true;
    scroller?.scrollBy({ top: direction * 0.875 * scroller.clientHeight });
  }

  /** The target of a jump. It stays highlighted until the user moves on, which also cancels it. */
  let wanted = $state<number>();
  let jump = $state.raw<{ index: number; hasFailed: boolean } | null>(null);

  /** Jumps to the first row at or after an index, however old it is. */
  export async function go(target: number) {
    const index = isProvisional(target) ? (chat.unconfirmed.itemAt(room, target)?.index ?? target) : target;
    if (isProvisional(index)) {
      await toEnd();
      focusRow(index);
      return;
    }
    wanted = index;
    jump = { index, hasFailed: false };
    const hasFailed = await room
      .jumpTo(index, () => wanted === index)
      .then(
        () => false,
        () => true,
      );
    const row = items.find((one) => holds(one, index)) ?? items[startOf(items, index)] ?? items.at(-1);
    if (wanted === index) {
      jump = hasFailed ? { index, hasFailed } : null;
      if (!hasFailed && row !== undefined) {
        wanted = row.index;
        viewport.keep(row.index, BELOW);
        await tick();
        // The user may have started typing while the messages were loading.
        if (!view.isTyping) {
          focusRow(row.index);
        }
      }
    }
  }

  /**
   * Sets the scroll offset that the viewport asks for, unless the rows were shifted instead
   * (`viewport.drift`).
   */
  function place() {
    if (scroller === null || viewport.drift !== 0) {
      return;
    }
    const top = viewport.isMoving ? viewport.top : scroller.scrollTop;
    const wanted = viewport.isFollowing ? scroller.scrollHeight - scroller.clientHeight : viewport.edge;
    if (Math.abs(Math.max(0, top) - wanted) > 0.5) {
      scroller.scrollTop = wanted;
      viewport.top = scroller.scrollTop;
    } else {
      viewport.top = top;
    }
  }

  $effect(() => {
    void [items, pending, pendingLayout, uploads, uploadLayout, room.composer.leaving, width, viewport.height];
    untrack(() => viewport.isAtEnd && !room.hasLater && viewport.follow());
  });
  $effect(() => {
    // Also rerun after a page of entries has loaded, because it may contain no visible rows.
    void [
      viewport.shown,
      viewport.above,
      viewport.edge,
      // With estimated heights, the end and an anchored row can have the same offset.
      viewport.isFollowing,
      viewport.height,
      width,
      pending,
      pendingLayout,
      uploads,
      uploadLayout,
      room.composer.leaving,
      room.isLoading,
      room.error,
      isOnScreen,
      catchingUp,
    ];
    untrack(() => {
      place();
      if (room.error === '') {
        loadMore();
      }
      idleTimer ??= setTimeout(rest, REST_MS);
    });
  });

  const observer = new ResizeObserver((entries) => {
    viewport.measured(entries.map(({ target, borderBoxSize: [box] }) => [indexOf(target) ?? -1, box?.blockSize ?? 0]));
    // Keep the end in view when a row grows, even if the user scrolled there by hand.
    if (viewport.isAtEnd && !viewport.isMoving && !room.hasLater) {
      viewport.follow();
    }
  });

  function watch(row: Element) {
    observer.observe(row);
    return () => observer.unobserve(row);
  }

  // A room with unread messages opens at the first unread message.
  let hasStarted = false;
  $effect(() => {
    if (!hasStarted && room.isLoaded && items.length > 0) {
      // The first unread message may arrive only when the offline copy is replaced.
      hasStarted = (room.savedMs === null || room.firstNew !== null) && (firstNew !== undefined || hasLatest());
      untrack(() => firstNew !== undefined && viewport.keep(firstNew, BELOW));
    }
  });
  $effect(() => {
    const { target } = view;
    if (target?.room === room.name && room.isLoaded) {
      view.target = null;
      void untrack(() => go(target.index));
    }
  });
  $effect(() => () => {
    clearTimeout(idleTimer);
    wanted = undefined;
    room.closeWindow();
    room.isFollowed = true;
  });

  function focusRow(index: number) {
    list?.querySelector<HTMLElement>(`[data-row="${index}"]`)?.focus({ preventScroll: !isProvisional(index) });
  }

  async function step(to: number) {
    const at = Math.max(0, Math.min(items.length + pending.length - 1, to));
    const item = items[at] ?? pending[at - items.length];
    if (item !== undefined) {
      wanted = undefined;
      isAwaitingFirstNew = false;
      void (at < items.length ? viewport.reveal(item.index) : viewport.follow());
      await tick();
      focusRow(item.index);
    }
  }

  function keyed(event: KeyboardEvent) {
    isSteered = true;
    const isOnRow =
      event.target instanceof HTMLElement && (event.target === scroller || event.target.dataset['row'] !== undefined);
    if (!isOnRow || event.ctrlKey || event.metaKey || event.altKey) {
      return;
    }
    const below = active === null ? pending.length : pending.findIndex(({ index }) => index === active);
    const at = below < 0 ? placeOf(items, active ?? 0) : items.length + below;
    const item = items[at] as MessageItem | undefined;
    const place = { room: room.name, index: active ?? 0 };
    const actions: Record<string, () => unknown> = {
      ArrowUp: () => step(at - 1),
      ArrowDown: () => step(at + 1),
      Home: () => (room.hasEarlier ? go(0) : step(0)),
      End: () => (room.closeWindow(), step(Infinity)),
      Escape: onleave,
      ...(pending[below]?.isDeleted === false && { r: () => room.composer.answer(place.index) }),
      ...(item?.kind === 'message' && {
        Enter: () => (view.dialog = { kind: 'actions', ...place }),
        i: () => (view.dialog = { kind: 'proof', ...place }),
        p: () => (view.dialog = { kind: 'proof', ...place }),
        ...(!item.isDeleted && {
          r: () => room.composer.answer(place.index),
          e: () => (view.dialog = { kind: 'react', ...place }),
        }),
      }),
    };
    const action = actions[event.key];
    if (action !== undefined) {
      event.preventDefault();
      action();
    }
  }

  function indexOf(target: EventTarget | null): number | null {
    const row = target instanceof Element ? target.closest<HTMLElement>('[data-row]') : null;
    return row === null ? null : Number(row.dataset['row']);
  }

  /**
   * The row that has come under the mouse. It becomes active when the mouse moves or the user stops
   * scrolling. If a new message pushed it there, a click or key is still meant for the active row.
   */
  let pointed: number | null | undefined;
  /** Whether the last pointer was a mouse. A device may have both a mouse and a touch screen. */
  let isMouse = $state(false);
  function over(event: PointerEvent) {
    isMouse = event.pointerType === 'mouse';
    if (isMouse) {
      pointed = indexOf(event.target);
    }
  }

  function activatePointed() {
    if (pointed !== undefined) {
      active = pointed;
      pointed = undefined;
    }
  }

  let gestures = $derived(lazy.parts && new lazy.parts.Gestures(untrack(() => room)));
  function moved(event: PointerEvent) {
    if (event.pointerType === 'mouse' && !viewport.isMoving) {
      activatePointed();
    }
    gestures?.move(event);
  }

  function pressed(event: PointerEvent) {
    isSteered = true;
    wanted = undefined;
    const photo = (event.target as Element).closest<HTMLElement>('[data-photo]')?.dataset['photo'];
    const index = photo === undefined ? indexOf(event.target) : Number(photo);
    gestures?.press(event, index === null ? undefined : chat.unconfirmed.itemAt(room, index));
  }
</script>

{#snippet readBy(index: number)}
  {const people = $derived(readers?.get(index))}
  {#if people !== undefined && lazy.parts !== null}<lazy.parts.ReadFaces {people} />{/if}
{/snippet}

<svelte:document bind:visibilityState={visibility} />

<!-- Focusable, so that keyboard users can scroll. Arrow keys move between messages. -->
<!-- svelte-ignore a11y_no_noninteractive_tabindex, a11y_no_noninteractive_element_interactions -->
<div
  class={['log', { mouse: isMouse }]}
  role="region"
  aria-label="Messages in {title}"
  tabindex="0"
  bind:this={scroller}
  bind:clientWidth={width}
  bind:clientHeight={viewport.height}
  onscroll={scrolled}
  onwheel={() => (isSteered = true)}
  onkeydown={keyed}
  onpointerover={over}
  onpointerleave={() => {
    active = null;
    pointed = undefined;
  }}
  onfocusin={(event) => (active = indexOf(event.target))}
  onpointerdown={pressed}
  onpointermove={moved}
  onpointerup={() => gestures?.lift()}
  onpointercancel={() => gestures?.cancel()}
>
  {#if items.length === 0 && pending.length === 0 && uploads.length === 0 && room.composer.leaving.length === 0}
    <Empty {room} />
  {:else}
    <ol bind:this={list} style:padding-top="{viewport.above}px">
      {#each viewport.shown as item (item.index)}
        {const pulled = $derived(gestures && holds(item, gestures.pulled?.index) ? gestures.pulled : null)}
        <li
          data-row={item.index}
          data-index={item.index}
          class={{ found: item.index === wanted, pulled }}
          style:--pull={pulled && `${pulled.by}px`}
          tabindex="-1"
          {@attach watch}
        >
          {#if pulled?.isEnough}<span class="answers"><Icon name="reply" /></span>{/if}
          <MessageRow
            {room}
            {item}
            {items}
            isFirstNew={item.index === firstNew}
            isActive={item.index === active}
            isLatestOwn={holds(item, latestOwn)}
            ongo={go}
          />
          {@render readBy(item.index)}
        </li>
      {/each}
      {#if viewport.below > 0}<li aria-hidden="true" style:height="{viewport.below}px"></li>{/if}
      {#each pending as item (item.waiting.identity)}
        {const { own, state } = $derived(item.waiting)}
        {const pulled = $derived(gestures?.pulled?.index === item.index ? gestures.pulled : null)}
        <li
          data-row={item.index}
          data-state={own?.state.kind}
          data-unconfirmed={own === null ? state : undefined}
          class={{ pulled }}
          style:--pull={pulled && `${pulled.by}px`}
          tabindex="-1"
        >
          {#if pulled?.isEnough}<span class="answers"><Icon name="reply" /></span>{/if}
          <MessageRow {room} {item} {items} isFirstNew={false} isActive={item.index === active} isLatestOwn={false} ongo={go} />
          {@render readBy(item.index)}
        </li>
      {/each}
      {#if !room.hasLater && lazy.parts !== null}<lazy.parts.Uploads {room} {uploads} /><lazy.parts.FailedChanges
          {room}
          ongo={go}
        /><lazy.parts.WaitingFor {room} hasRows={pending.length + uploads.length > 0} />{/if}
    </ol>
  {/if}
</div>
<!-- Announces new messages to screen readers. The main list changes on every scroll. -->
<div class="sr" role="log" aria-label="Newest messages">
  {#each newest as [key, item] (key)}
    {#if item.kind === 'message' && !item.isDeleted && !blocked.has(item.key)}<p>
        {chat.people.shown(item.key, item.author)}: {item.text.slice(0, 300) ||
          (item.file === null ? '' : describeFile(item.file))}
      </p>{/if}
  {/each}
</div>
{#if jump !== null && jump.index === wanted}
  {const { index } = $derived(jump)}
  <div class="jump up" role="status">
    {#if jump.hasFailed}
      <button class="btn small" onclick={() => go(index)}>The message could not be loaded. Try again</button>
    {:else}<span class="btn small">Loading the message …</span>{/if}
  </div>
{:else if room.hasLater && room.history?.progress != null}
  <div class="jump up">
    <span class="btn small">Checking for edits and reactions: {Math.floor(100 * room.history.progress)}%</span>
  </div>
{:else if isNewEarlier && room.isLoaded}
  <div class="jump up"><button class="btn small" onclick={() => go(room.firstNew ?? 0)}>Go to first unread</button></div>
{/if}
{#if !viewport.isAtEnd && items.length > 0}
  <div class="jump">
    <button class="btn small" onclick={toEnd}>
      <Icon name="down" small />{news > 0 ? plural(Math.min(news, 999), 'new', 'new') : 'Go to latest'}
    </button>
  </div>
{/if}
