/**
 * Components that the first screen does not need. They form one bundle, which is fetched when the
 * web app is idle.
 */

export { default as IdentityWarning } from './Alarm.svelte';
export { default as AttachedFile } from './AttachedFile.svelte';
export { default as Details } from './Details.svelte';
export { default as Dialogs } from './Dialogs.svelte';
export { default as EmojiPicker } from './EmojiPicker.svelte';
export { default as SignedInNotice } from './devices/Arrived.svelte';
export { default as DeviceReminder } from './devices/DeviceReminder.svelte';
export { default as StorageWarning } from './devices/StorageWarning.svelte';
export { default as SignInScreen } from './devices/Entrance.svelte';
export { default as CopiedKeyWarning } from './sealed/Copied.svelte';
export { default as SendingBlocked } from './sealed/Halt.svelte';
export { default as EncryptionOffer } from './sealed/Offer.svelte';
export { Links } from '../state/links.svelte.ts';
export { default as Machines } from './Machines.svelte';
export { default as MessageActions } from './MessageActions.svelte';
export { default as Restart } from './Restart.svelte';
export { default as UploadRow } from './UploadRow.svelte';
export { emojiName } from '../lib/emoji.ts';
export { supplyCode } from '../state/devices/changes.ts';
export { finishSignIn } from '../state/devices/joining.svelte.ts';
export { RoomHistory } from '../state/room-history.svelte.ts';
export { DeviceSync } from '../state/devices/notebook.ts';
export { default as ApprovalPrompt } from './machines/Asked.svelte';
// These are imported on demand. Fetching them now keeps them available if the server fails.
export { statusChanges } from '../lib/happenings.ts';
export { followEpochChanges } from '../lib/verify/border.ts';
export { checkEvidence } from '../lib/verify/evidence.ts';
export { default as Waiting } from './machines/Waiting.svelte';
