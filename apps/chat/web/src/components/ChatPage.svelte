<script lang="ts">
  import { untrack } from 'svelte';
  import { MediaQuery } from 'svelte/reactivity';
  import Conversation from './Conversation.svelte';
  import Dialog from './Dialog.svelte';
  import InvitationRequired from './InvitationRequired.svelte';
  import Rooms from './Rooms.svelte';
  import Welcome from './Welcome.svelte';
  import type { RoomInfo } from '../lib/chat/rooms.ts';
  import { isAppStorable } from '../lib/browser/service-worker.ts';
  import { loadStage } from '../stage/panel.ts';
  import { blocked } from '../state/blocked.svelte.ts';
  import type { Chat } from '../state/chat.svelte.ts';
  import { setChat } from '../state/context.ts';
  import { lazy } from '../state/lazy.svelte.ts';
  import { notificationSettings } from '../state/notification-settings.svelte.ts';
  import { PHONE, view } from '../state/view.svelte.ts';

  let { ready }: { ready: Chat } = $props();

  const chat = setChat(untrack(() => ready));
  const { rooms } = chat;
  view.begin();
  const phone = new MediaQuery(PHONE, false);
  /** Counts unread messages, except in rooms whose notifications are turned off. */
  const unreadIn = (list: readonly RoomInfo[]) =>
    list.reduce((sum, room) => sum + (notificationSettings.level(room) === 'never' ? 0 : rooms.unread(room)), 0);
  let unread = $derived(unreadIn(rooms.list));
  /** The number on the app's icon counts only the messages that cause a notification. */
  let badge = $derived(
    rooms.list.reduce(
      (sum, room) => sum + notificationSettings.countWanted({ ...room, mentions: rooms.mentions(room) }, rooms.unread(room)),
      0,
    ),
  );
  let unreadElsewhere = $derived(unreadIn(rooms.list.filter(({ name }) => name !== rooms.current?.name)));
  let at = $derived(view.isAtList ? 'list' : view.panel === 'stage' ? 'sheet' : view.panel === 'details' ? 'details' : 'room');

  // Start recording at once, so that the Stage can replay even the first message and every user is
  // warned before the demo restarts.
  if (chat.committee.demo) {
    void import('../stage/recorder.svelte.ts').then(({ recorder }) => recorder.begin(chat));
  }

  /**
   * Whether this browser is being added to an existing account, or was revoked from its account.
   */
  let isElsewhere = $derived(chat.devices.signInMethod !== null || chat.devices.isRevoked);
  let isWaiting = $derived(
    lazy.parts === null &&
      (isElsewhere ||
        chat.devices.warning !== null ||
        view.dialog !== null ||
        view.panel === 'details' ||
        view.isAskingMachines ||
        chat.invitationFlow.isAsking),
  );
  $effect(() => {
    if (isWaiting) {
      void lazy.load();
    }
  });
  $effect(() => {
    void [rooms.list, rooms.reading.places];
    void chat.notifier.follow();
  });
  $effect(() => {
    void [rooms.list, chat.cluster.connectionCount];
    untrack(() => void chat.deletedEdits.follow());
  });
  $effect(() => {
    // Even without HTTPS, this tab can spare the user's other devices a push.
    const isUseful = isAppStorable() || chat.devices.others.length > 0;
    if (chat.push === null && !chat.isUpgrading && chat.name !== null && isUseful) {
      // A failed download is repeated when the device list is next loaded.
      void chat.devices.mine;
      import('../state/push.svelte.ts').then(
        ({ Push }) => (chat.push ??= new Push(chat)),
        () => undefined,
      );
    }
  });
  $effect(() => {
    const { parts } = lazy;
    if (parts !== null && chat.name !== null && chat.hasDevices) {
      untrack(() => {
        chat.userProfiles ??= new parts.UserProfiles(chat);
        chat.readMarks ??= new parts.ReadMarks(chat);
      });
    }
  });
  // A new user gets a recovery code as soon as the device list is known and nothing is interrupted.
  $effect(() => {
    void chat.devices.mine;
    if (chat.name !== null && view.dialog === null && !view.isTyping && untrack(() => chat.devices.takeDueCode())) {
      view.dialog = { kind: 'recovery' };
    }
  });
  $effect(() => {
    void navigator.setAppBadge?.(chat.isOutside ? 0 : badge).catch(() => undefined);
  });
  $effect(() => {
    if (chat.devices.isRevoked) {
      void chat.offlineCopy.then((copy) => copy?.clear());
      // Messages of an earlier visit may appear in the outbox later.
      void chat.sender.waiting.map(({ isOver }) => isOver);
      const { parts } = lazy;
      untrack(() => parts?.forgetContent(chat));
    }
  });

  /** Reloads stored state after another tab has changed a read position or a preference. */
  function stored() {
    chat.followOtherTabs();
    chat.devices.read();
    if (!chat.isOutside) {
      rooms.reading.take(rooms.list);
    }
    blocked.read();
    notificationSettings.read();
  }

  function focused() {
    notificationSettings.read();
    void chat.notifier.follow();
  }

  function focusMoved({ target }: FocusEvent) {
    view.isTyping &&= target instanceof Element && target.closest('.composer') !== null;
  }

  function navigated() {
    view.isTyping = false;
    chat.follow();
  }

  function keyed(event: KeyboardEvent) {
    if ((event.ctrlKey || event.metaKey) && event.key.toLowerCase() === 'k' && chat.name !== null) {
      event.preventDefault();
      view.dialog = { kind: 'search' };
    }
  }
</script>

<svelte:head><title>{unread > 0 ? `(${unread}) ` : ''}Outvote</title></svelte:head>
<svelte:window
  onhashchange={navigated}
  onclickcapture={() => (view.isTyping = false)}
  onfocusin={focusMoved}
  onpopstate={() => view.follow()}
  onstorage={stored}
  onfocus={focused}
  onkeydown={keyed}
/>

{#if isElsewhere}
  {#if lazy.parts !== null}
    <lazy.parts.SignInScreen />
  {:else if lazy.hasFailed}
    <main class="alone">
      <h1>This screen could not be loaded</h1>
      <p>Check your connection and reload the page.</p>
    </main>
  {/if}
{:else if chat.isOutside && chat.invitationFlow.invitation === null && !chat.invitationFlow.isEntering}
  <InvitationRequired />
{:else if chat.name === null}
  <Welcome />
{:else}
  <div class={['app', view.panel]} data-at={at}>
    <Rooms {rooms} isFullWidth={phone.current && view.isAtList} />
    {#if rooms.current !== null}
      <Conversation room={rooms.current} {unreadElsewhere} />
      {#if view.panel === 'details'}
        {#key rooms.current}{#if lazy.parts !== null}<lazy.parts.Details
              room={rooms.current}
              isFullWidth={phone.current}
            />{/if}{/key}
      {:else if view.panel === 'stage' && chat.hasStage}
        <div class="panel" role="complementary" aria-label="Stage">
          {#await loadStage() then { default: Stage }}<Stage onclose={() => view.close()} />{/await}
        </div>
      {/if}
    {:else}
      <main></main>
    {/if}
  </div>
  {#if lazy.parts !== null}
    <lazy.parts.Dialogs />
    <lazy.parts.LostFiles />
  {:else if lazy.hasFailed && isWaiting}
    <Dialog
      title="This screen could not be loaded"
      onclose={() => {
        view.close();
        view.isAskingMachines = false;
        view.dialog = null;
      }}
    >
      <p>Check your connection and reload the page. Your draft is saved.</p>
    </Dialog>
  {/if}
{/if}
