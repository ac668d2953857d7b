/**
 * Components that the first screen does not need. They form one bundle, which is fetched when the
 * web app is idle.
 */

export { default as ChangedMachines } from './ChangedMachines.svelte';
export { default as AttachedFiles } from './AttachedFiles.svelte';
export { default as Album } from './media/Album.svelte';
export { withAlbums } from '../lib/chat/albums.ts';
export { default as Thumbnail } from './media/Thumbnail.svelte';
export { loadQuoted } from '../state/old-quotes.ts';
export { default as BlobAttachment } from './media/BlobAttachment.svelte';
export { default as Uploads } from './media/Uploads.svelte';
export { default as UploadOrder } from './media/UploadOrder.svelte';
export { default as LostFiles } from './media/LostFiles.svelte';
export { default as VoiceRecorder } from './media/VoiceRecorder.svelte';
export { default as Details } from './Details.svelte';
export { default as Dialogs } from './Dialogs.svelte';
export { default as EmojiPicker } from './EmojiPicker.svelte';
export { default as SignedInNotice } from './devices/SignedInNotice.svelte';
export { default as Offers } from './Offers.svelte';
export { default as UsualAddress } from './UsualAddress.svelte';
export { default as PasteInvitation } from './PasteInvitation.svelte';
export { default as StorageWarning } from './devices/StorageWarning.svelte';
export { default as SignInScreen } from './devices/SignInScreen.svelte';
export { default as AcceptRoom } from './encryption/AcceptRoom.svelte';
export { default as CopiedKeyWarning } from './encryption/CopiedKeyWarning.svelte';
export { default as SendingBlocked } from './encryption/SendingBlocked.svelte';
export { Receipts } from '../lib/client/receipts.ts';
export { Links } from '../state/links.svelte.ts';
export { default as Machines } from './Machines.svelte';
export { default as MessageActions } from './MessageActions.svelte';
export { default as Restart } from './Restart.svelte';
export { default as WaitingStatus } from './waiting/WaitingStatus.svelte';
export { default as WaitingInDialog } from './waiting/WaitingInDialog.svelte';
export { default as WaitingFor } from './waiting/WaitingFor.svelte';
export { expectDirectRoom } from '../state/unconfirmed/direct-room.ts';
export { HandOver } from '../state/unconfirmed/hand-over.ts';
export { Inbox } from '../state/unconfirmed/inbox.ts';
export { Gestures } from '../state/gestures.svelte.ts';
export { peopleFinder } from '../state/people-finder.ts';
export { emojiName } from '../lib/text/emoji.ts';
export { supply } from '../state/devices/changes.ts';
export { finishSignIn } from '../state/devices/sign-in.svelte.ts';
export { RoomHistory } from '../state/room-history.svelte.ts';
export { RoomPins } from '../state/devices/room-pins.svelte.ts';
export { checkSignedLists } from '../state/devices/signed-lists.ts';
export { encryptorOf } from '../state/encryption/message-encryptor.ts';
export { KeySharing } from '../state/encryption/key-sharing.ts';
export { DeviceSync } from '../state/devices/sync.ts';
export { default as ApprovalPrompt } from './machines/ApprovalPrompt.svelte';
export { default as FounderNotice } from './machines/FounderNotice.svelte';
export { default as ServerDown } from './machines/ServerDown.svelte';
export { default as FailedChanges } from './waiting/FailedChanges.svelte';
export { default as DemoPoll } from './polls/DemoPoll.svelte';
export { default as PollCard } from './polls/PollCard.svelte';
export { default as WaitingPoll } from './polls/WaitingPoll.svelte';
export { default as ReadFaces } from './read-marks/ReadFaces.svelte';
export { default as Typing } from './read-marks/Typing.svelte';
export { ReadMarks } from '../state/read-marks/read-marks.ts';
export { UserProfiles } from '../state/user-profiles/user-profiles.svelte.ts';
// These are imported on demand. Fetching them now keeps them available if the server fails.
export { statusChanges } from '../lib/status/status-changes.ts';
export * as audit from 'outvote-client/audit';
export { default as Waiting } from './machines/Waiting.svelte';
export { checkRemovals } from '../state/encryption/removals.ts';
export { forgetContent } from '../state/devices/revoked.ts';
export { deleteRemainingEdits } from '../lib/chat/deleted-edits.ts';
