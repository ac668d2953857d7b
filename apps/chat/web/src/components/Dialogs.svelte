<script lang="ts">
  import { escapeName } from '../lib/text/escape.ts';
  import { readShare, type Share } from '../lib/chat/share-draft.ts';
  import { react } from '../state/actions.ts';
  import { getChat } from '../state/context.ts';
  import { notificationSettings } from '../state/notification-settings.svelte.ts';
  import { view } from '../state/view.svelte.ts';
  import AddDevice from './devices/AddDevice.svelte';
  import CodeUsed from './devices/CodeUsed.svelte';
  import RecoveryCode from './devices/RecoveryCode.svelte';
  import RemoveDevice from './devices/RemoveDevice.svelte';
  import Dialog from './Dialog.svelte';
  import EmojiPicker from './EmojiPicker.svelte';
  import Evidence from './Evidence.svelte';
  import Invite from './Invite.svelte';
  import Join from './Join.svelte';
  import Leave from './Leave.svelte';
  import Machines from './Machines.svelte';
  import MessageMenu from './MessageMenu.svelte';
  import Change from './machines/Change.svelte';
  import Move from './machines/Move.svelte';
  import SharedItems from './media/SharedItems.svelte';
  import VideoViewer from './media/VideoViewer.svelte';
  import NewDirectMessage from './NewDirectMessage.svelte';
  import NewRoom from './NewRoom.svelte';
  import NotificationHelp from './NotificationHelp.svelte';
  import Person from './Person.svelte';
  import NewPoll from './polls/NewPoll.svelte';
  import Votes from './polls/Votes.svelte';
  import Profile from './Profile.svelte';
  import Proof from './Proof.svelte';
  import Reactors from './Reactors.svelte';
  import RejectionProof from './RejectionProof.svelte';
  import Rename from './Rename.svelte';
  import Report from './Report.svelte';
  import Search from './Search.svelte';
  import EditProfile from './user-profiles/EditProfile.svelte';
  import '../styles/lazy.css';
  import '../styles/polls.css';

  const chat = getChat();

  const PREFETCH_MS = 1_000;
  const loadViewer = () => import('./PictureViewer.svelte');

  let dialog = $derived(view.dialog);
  let room = $derived(dialog !== null && 'index' in dialog ? chat.rooms.room(dialog.room) : undefined);
  let item = $derived(dialog !== null && 'index' in dialog ? room?.entries.item(dialog.index) : undefined);

  let isViewing = $derived(dialog?.kind === 'picture' || dialog?.kind === 'video');
  $effect(() => (isViewing ? view.addViewerEntry() : undefined));

  let share = $state.raw<Share | null>(null);
  void readShare().then((found) => (share = found));

  // Prefetch these modules. The replica that served the web app may be offline when they are
  // needed, and scripts may not be loaded from other replicas.
  $effect(() => {
    const timer = setTimeout(
      () => void Promise.allSettled([loadViewer(), import('../lib/media/prepare.ts'), import('../state/blobs/transfers.ts')]),
      PREFETCH_MS,
    );
    return () => clearTimeout(timer);
  });

  function pick(symbol: string) {
    const where = room;
    const what = item;
    view.dismiss();
    if (where !== undefined && what?.kind === 'message') {
      react(chat, where, what, symbol);
    }
  }
</script>

{#if chat.invitationFlow.isAsking}
  <Join />
{:else if chat.devices.warning !== null && dialog === null}
  {#key chat.devices.warning}<CodeUsed number={chat.devices.warning} />{/key}
{:else if chat.invitationFlow.errorText !== '' && dialog === null}
  <Dialog title="Invitation" onclose={() => (chat.invitationFlow.errorText = '')}>
    <p>{escapeName(chat.invitationFlow.errorText)}</p>
  </Dialog>
{:else if share !== null && dialog === null}
  <SharedItems {share} ondone={() => (share = null)} />
{/if}
{#key dialog}
  {#if dialog?.kind === 'search'}
    <Search />
  {:else if dialog?.kind === 'new-room'}
    <NewRoom />
  {:else if dialog?.kind === 'direct'}
    <NewDirectMessage />
  {:else if dialog?.kind === 'profile'}
    <Profile />
  {:else if dialog?.kind === 'edit-profile' && chat.userProfiles !== null}
    <EditProfile profiles={chat.userProfiles} />
  {:else if dialog?.kind === 'new-poll'}
    <NewPoll room={dialog.room} onsend={dialog.onsend} />
  {:else if dialog?.kind === 'votes' && room !== undefined}
    <Votes {room} index={dialog.index} poll={item?.kind === 'message' ? item.poll : undefined} />
  {:else if dialog?.kind === 'add-device'}
    <AddDevice />
  {:else if dialog?.kind === 'move'}
    <Move />
  {:else if dialog?.kind === 'remove-device'}
    <RemoveDevice key={dialog.key} />
  {:else if dialog?.kind === 'recovery'}
    <RecoveryCode />
  {:else if dialog?.kind === 'machines'}
    <Machines isDialog />
  {:else if dialog?.kind === 'replace'}
    <Change leave={dialog.leave} />
  {:else if dialog?.kind === 'change'}
    <Change id={dialog.id} />
  {:else if dialog?.kind === 'notices'}
    <Dialog title="Notifications" onclose={() => (notificationSettings.isRefused = false)}><p><NotificationHelp /></p></Dialog>
  {:else if dialog?.kind === 'leave'}
    <Leave room={dialog.room} />
  {:else if dialog?.kind === 'rename'}
    <Rename room={dialog.room} />
  {:else if dialog?.kind === 'invite'}
    <Invite room={dialog.room} />
  {:else if dialog?.kind === 'person'}
    <Person room={dialog.room} key={dialog.key} />
  {:else if dialog?.kind === 'evidence'}
    <Evidence id={dialog.id} />
  {:else if dialog?.kind === 'refusal'}
    <RejectionProof nonce={dialog.nonce} />
  {:else if dialog?.kind === 'proof' && room !== undefined}
    <Proof {room} index={dialog.index} />
  {:else if dialog?.kind === 'actions' && room !== undefined && item?.kind === 'message'}
    <MessageMenu {room} {item} />
  {:else if dialog?.kind === 'report' && room !== undefined && item?.kind === 'message'}
    <Report {room} {item} />
  {:else if dialog?.kind === 'reactors' && room !== undefined && item?.kind === 'message'}
    <Reactors {room} {item} symbol={dialog.symbol} />
  {:else if dialog?.kind === 'react'}
    <Dialog title="Your reaction"><EmojiPicker onpick={pick} /></Dialog>
  {:else if dialog?.kind === 'video' && room !== undefined}
    <VideoViewer {room} index={dialog.index} />
  {:else if dialog?.kind === 'picture' && room !== undefined}
    {#await loadViewer() then { default: PictureViewer }}
      <PictureViewer {room} index={dialog.index} />
    {:catch}
      <Dialog title="Picture"><p>The picture viewer could not be loaded. Check your connection and reload the page.</p></Dialog>
    {/await}
  {/if}
{/key}
