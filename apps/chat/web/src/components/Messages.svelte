<script lang="ts">
  import { tick, untrack } from 'svelte';
  import { MediaQuery } from 'svelte/reactivity';
  import type { Row } from '../lib/chat/albums.ts';
  import { isProvisional, provisionalIndex } from '../lib/chat/order.ts';
  import { type Horizon, isBeyond, NO_MESSAGES, placeOn, seenOn } from '../lib/chat/seen.ts';
  import type { Item, MessageItem } from '../lib/chat/timeline.ts';
  import { describeFile } from '../lib/chat/titles.ts';
  import { placeOf, startOf } from '../lib/browser/rows.ts';
  import { offsetOf, seenRows } from '../lib/browser/seen-rows.ts';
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
  let next = $derived(chat.rooms.reading.next(room.name));
  let listed = $derived(chat.rooms.info(room.name));
  /** U18: a message that was read before its confirmation stays read. */
  function unreadAmong(rows: readonly Item[]): number[] {
    const { announced } = chat;
    const indexes = unreadFrom(rows, next).flatMap(({ index }) => (index >= next ? index : []));
    const wasRead = (index: number) => announced.isRead(provisionalIndex(room.entries.idOf(index) ?? ''));
    return announced.hasAnyIn(room.name) ? indexes.filter((index) => !wasRead(index)) : indexes;
  }
  let unreadWaiting = $derived(chat.unconfirmed.inbox?.unreadIn(room.name).map(({ index }) => index) ?? []);
  /** The unread messages that have rows, in the order of their display. */
  let unread = $derived([
    ...unreadAmong(confirmed),
    ...pending.map(({ index }) => index).filter((index) => unreadWaiting.includes(index)),
  ]);
  /** Whether there may be unread messages before the loaded ones. */
  let hasUnloaded = $derived.by(() => {
    void confirmed;
    const isListedAsRead = listed !== undefined && listed.nextIndex > room.entries.newest && chat.rooms.unread(listed) === 0;
    return room.hasEarlier && next < room.entries.start && !isListedAsRead;
  });
  let news = $derived.by(() => {
    const loaded = unreadAmong(recent).length + unreadWaiting.length;
    return next < room.entries.first && listed !== undefined ? Math.max(loaded, chat.rooms.unread(listed)) : loaded;
  });

  const phone = new MediaQuery(PHONE, false);
  /** On a phone every dialog covers the messages, and elsewhere a picture or a video does. */
  let isCovered = $derived(view.dialog !== null && (phone.current || ['picture', 'video'].includes(view.dialog.kind)));
  let isOnScreen = $derived(visibility === 'visible' && viewport.height > 0 && !isCovered);
  /** The messages that the user has scrolled or jumped past. The list does not return to them. */
  let passed = NO_MESSAGES;
  /** Those of them that the user has chosen to skip, so that they count as read. */
  let skipped = NO_MESSAGES;
  /** Whether the last look at the screen found no unread message above it. */
  let isKeepingUp = false;
  /** The unconfirmed message at which the list has stopped, and which has the "New" divider. */
  let firstNewWaiting = $state<number>();
  const horizon = (newest = room.entries.newest): Horizon => ({ newest, waiting: pending.map(({ index }) => index) });
  /** The number of queries for what has arrived while the messages were off the screen. */
  let catchingUp = $state(0);

  let idleTimer: ReturnType<typeof setTimeout> | undefined;
  let checkedAtMs = 0;
  /** The messages when the user last touched the list. Only the browser scrolls past later ones. */
  let steered = NO_MESSAGES;
  const steer = () => (steered = horizon());

  /** Handles scrolling. It runs once per frame while the user scrolls. */
  function scrolled() {
    if (scroller === null) {
      return;
    }
    const { scrollTop, scrollHeight, clientHeight } = scroller;
    const movedBy = scrollTop - viewport.top;
    viewport.scrolled(scrollTop, !room.hasLater && scrollHeight - scrollTop - clientHeight < NEAR);
    room.isFollowed = viewport.isAtEnd;
    loadMore();
    if (Math.abs(movedBy) > 1) {
      passed = horizon();
      // A screen reader scrolls without touching the list.
      skipped =
        isKeepingUp && movedBy > 0 ? passed : steered !== NO_MESSAGES && steered.newest >= skipped.newest ? steered : skipped;
    }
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
    const photosIn = (row: number) => items[placeOf(items, row)]?.album?.map(({ index }) => index);
    const seen = seenOn({
      ...horizon(),
      rows: confirmed,
      hasLater: room.hasLater,
      unread: hasUnloaded ? [room.entries.start - 1, ...unread] : unread,
      visible: seenRows(scroller).flatMap((row) => photosIn(row) ?? row),
      skipped,
    });
    isKeepingUp = seen !== null;
    if (seen !== null) {
      const others = pending
        .filter(({ key, index }) => key !== chat.me && seen.waiting.includes(index))
        .map(({ index }) => index);
      chat.rooms.reading.markRead(room.name, seen.next);
      void (chat.announced.add(room.name, others, true) && chat.notifier.follow());
    }
  }

  /**
   * Stops the list at the first unread message if that would begin above the screen, whether the
   * room has just opened or many messages have arrived at once.
   */
  function stopAtUnread() {
    const isJumping = (jump !== null && jump.index === wanted) || viewport.isMoving;
    if (!isOnScreen || !room.isLoaded || scroller === null || isJumping) {
      return;
    } else if (hasUnloaded && passed.newest < room.entries.start - 1) {
      // The user is offered a jump instead, because there may be very many.
      room.firstNew = isNewEarlier || news === 0 ? room.firstNew : next;
      return;
    }
    const index = unread.find((one) => isBeyond(one, passed));
    if (index === undefined) {
      return;
    }
    const row = items.findLast((one) => holds(one, index))?.index ?? index;
    const offset = offsetOf(scroller, row);
    const screen = { ...horizon(), rows: confirmed };
    const isAbove = offset === null ? placeOn(screen, index) < placeOn(screen, viewport.shown[0]?.index ?? -1) : offset < -1;
    // A single tall message that arrives is no reason to stop following the conversation.
    const isAlone = row === (pending.at(-1) ?? items.at(-1))?.index && row !== firstNew;
    if (!isAbove || isAlone) {
      return;
    }
    const below = Math.min(BELOW, viewport.height / 4);
    const isFirst = index === unread.find((one) => isBeyond(one, skipped));
    steered = NO_MESSAGES;
    isKeepingUp = false;
    if (isProvisional(index)) {
      room.firstNew = isFirst ? null : room.firstNew;
      firstNewWaiting = isFirst ? index : undefined;
      viewport.keepAt(scroller.scrollTop + (offset ?? 0) - below);
    } else {
      room.firstNew = isFirst ? index : room.firstNew;
      viewport.keep(isFirst ? index : row, below);
    }
  }

  /** Moves the "New" divider to the first unread message, unless the user is reading elsewhere. */
  function returnToUnread() {
    if (viewport.isAtEnd) {
      passed = wanted === undefined ? skipped : passed;
      room.firstNew = unreadAmong(recent).length > 0 ? next : room.firstNew;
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
      steered = NO_MESSAGES;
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

  /** Marks all messages as skipped, including those that only the room list knows of. */
  function moveOn() {
    passed = skipped = steered = horizon(Math.max(room.entries.newest, (listed?.nextIndex ?? 0) - 1));
    // The list may be in its place already, so that no scrolling follows.
    idleTimer ??= setTimeout(rest, REST_MS);
  }

  export function toEnd(): Promise<void> {
    moveOn();
    return showEnd();
  }

  async function showEnd() {
    wanted = undefined;
    room.closeWindow();
    viewport.follow();
    await tick();
    place();
  }

  /** Scrolls by a little less than the list's height, so that a line or two stay in view. */
  export function turnPage(direction: -1 | 1) {
    steer();
    scroller?.scrollBy({ top: direction * 0.875 * scroller.clientHeight });
  }

  /** The target of a jump. It stays highlighted until the user moves on, which also cancels it. */
  let wanted = $state<number>();
  let jump = $state.raw<{ index: number; hasFailed: boolean } | null>(null);

  /** Jumps to the first row at or after an index, however old it is. */
  export async function go(target: number) {
    const index = isProvisional(target) ? (chat.unconfirmed.itemAt(room, target)?.index ?? target) : target;
    // A jump leaves the messages in between unread.
    skipped = NO_MESSAGES;
    isKeepingUp = false;
    steered = NO_MESSAGES;
    if (isProvisional(index)) {
      room.closeWindow();
      passed = horizon();
      await showEnd();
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
        passed = horizon();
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
      room.isLoaded,
      unread,
      hasUnloaded,
    ];
    untrack(() => {
      place();
      stopAtUnread();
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
      moveOn();
      void (at < items.length ? viewport.reveal(item.index) : viewport.follow());
      await tick();
      focusRow(item.index);
    }
  }

  function keyed(event: KeyboardEvent) {
    steer();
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
    steer();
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
  onwheel={steer}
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
          <MessageRow
            {room}
            {item}
            {items}
            isFirstNew={item.index === firstNewWaiting}
            isActive={item.index === active}
            isLatestOwn={false}
            ongo={go}
          />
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
