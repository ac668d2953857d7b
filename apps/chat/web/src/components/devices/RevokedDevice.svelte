<script lang="ts">
  import { deviceName } from '../../lib/devices/labels.ts';
  import { overrideList } from '../../lib/devices/plans.ts';
  import { hasValidSignature, type SignedOperation } from '../../lib/devices/signed.ts';
  import { keysOf } from '../../lib/devices/list-rules.ts';
  import { escapeName } from '../../lib/text/escape.ts';
  import { fullTime } from '../../lib/text/times.ts';
  import { list } from '../../lib/text/english.ts';
  import { getChat } from '../../state/context.ts';
  import { changeList } from '../../state/devices/changes.ts';
  import { forgetThisDevice } from '../../state/devices/sign-out.ts';
  import PasteInvitation from '../PasteInvitation.svelte';

  /** The screen of a revoked device. It deletes the keys only if its user signs out. */
  const chat = getChat();
  const { devices } = chat;
  let { own, lists, mine } = $derived(devices);
  let by = $derived(lists?.ever.get(own?.revocation?.by ?? ''));
  let use = $derived(devices.codeUses.at(-1));
  let user = $derived(list((use?.added ?? []).flatMap((key) => lists?.ever.get(key) ?? []).map(deviceName)) || 'somebody');
  let name = $derived(escapeName(mine?.name ?? ''));

  /** The ballots of other devices whose signatures are valid. */
  let ballots = $state.raw<SignedOperation[]>([]);
  $effect(() => {
    const ownDevices = mine;
    void Promise.all((ownDevices?.ballots ?? []).map(async (one) => ((await hasValidSignature(one)) ? [one] : []))).then(
      (valid) => {
        ballots = ownDevices === mine ? valid.flat() : ballots;
      },
    );
  });

  /** The device list that undoes the revocation. It is built locally, from verified keys. */
  let restoreList = $derived(lists === null || own === undefined ? null : overrideList(lists, own, ballots));
  let remaining = $derived(restoreList === null ? [] : keysOf(restoreList).flatMap((key) => lists?.ever.get(key) ?? []));
  /**
   * The devices that can take part in a recovery override. To override a recovery code, both voting
   * devices must be older than the code.
   */
  let voters = $derived(remaining.filter(({ key, isCode }) => !isCode && lists?.hasVote(key, chat.source.nowUs) === true));
  let canUndo = $derived(voters.length > 1 && voters.some(({ key }) => key === chat.device));
  let message = $state('');
  let isSigningOut = $state(false);
  let isInvited = $derived(chat.invitationFlow.invitation !== null);

  async function undo() {
    const wanted = restoreList;
    message = (await changeList(chat, () => wanted)) || 'Now press “That was not me” on one of your other devices, too.';
  }
</script>

<h1>This device was removed</h1>
<p class="lead">
  {#if by?.isCode === true}Your recovery code{:else}<bdi>{deviceName(by ?? { label: '' })}</bdi>{/if} removed it
  {fullTime(own?.revocation?.timeUs ?? 0)}. This device can no longer read or write as <bdi>{name}</bdi>. It has deleted its
  drafts and its copies of messages, but not its keys.
  {#if use !== undefined}Your recovery code was used by <bdi>{user}</bdi>, {fullTime(use.timeUs)}.{/if}
</p>
{#if isSigningOut || isInvited}
  <p class="lead" role="alert">
    {isInvited ? 'To join under a new name, sign out first.' : ''} Signing out deletes the keys, so this device can no longer help to
    undo the removal.
  </p>
{:else}
  <p class="lead">To join under a new name, paste an invitation link.</p>
  <PasteInvitation />
{/if}
<div class="ways">
  <button class="btn" onclick={() => devices.turn('device')}>Link this device</button>
  <button class="btn" onclick={() => devices.turn('code')}>Use a recovery code</button>
  {#if isSigningOut || isInvited}
    <button class="btn main" onclick={async () => (message = await forgetThisDevice(chat))}>
      {isInvited ? 'Sign out and join' : 'Delete the keys'}
    </button>
  {:else}
    <button class="btn" onclick={() => (isSigningOut = true)}>Sign out</button>
  {/if}
  {#if canUndo}<button class="btn" aria-describedby="about-undo" onclick={undo}>That was not me</button>{/if}
</div>
<p class="answer" role="status">{escapeName(message || chat.invitationFlow.errorText)}</p>
{#if canUndo}
  <small id="about-undo">
    If you press “That was not me” on two of your devices, only these stay linked: <bdi>{list(remaining.map(deviceName))}</bdi>.
  </small>
{/if}
