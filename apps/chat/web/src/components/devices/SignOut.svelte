<script lang="ts">
  import { deviceName } from '../../lib/devices/labels.ts';
  import { escapeName } from '../../lib/text/escape.ts';
  import { list } from '../../lib/text/english.ts';
  import { getChat } from '../../state/context.ts';
  import { forgetThisDevice, signOut } from '../../state/devices/sign-out.ts';
  import { view } from '../../state/view.svelte.ts';

  let { oncancel }: { oncancel: () => void } = $props();
  const chat = getChat();
  const { devices } = chat;
  const name = escapeName(chat.name ?? '');
  let isLastAccess = $derived(devices.others.length === 0 && !devices.hasCode);
  let isAccepted = $state(false);
  let isBusy = $state(false);
  let errorText = $state('');

  async function run(step: () => Promise<string>) {
    isBusy = true;
    errorText = '';
    errorText = await step();
    isBusy = errorText === '';
  }
</script>

<p>
  This browser will no longer read or write as <bdi>{name}</bdi>. Its keys, drafts and unsent messages are deleted. Files that you
  downloaded stay on the computer.
</p>
{#if isLastAccess}
  <p>
    {#if chat.hasDevices && devices.lists === null}
      <b>Your devices could not be checked.</b> Without another device or a recovery code,
    {:else}
      <b>This is your only device, and you have saved no recovery code.</b> If you sign out,
    {/if}
    you permanently lose the account <bdi>{name}</bdi> and your private rooms.
  </p>
  <label class="accept"><input type="checkbox" bind:checked={isAccepted} /> I want to give up this account</label>
{:else if devices.others.length === 0}
  <p><b>This is your only device.</b> Make sure that you have your recovery code: it is your only way back in.</p>
{:else}
  <p>You stay signed in on: <bdi>{list(devices.others.map(deviceName))}</bdi>.</p>
{/if}
{#if errorText !== ''}<p role="alert">{escapeName(errorText)}</p>{/if}
{#if devices.others.length > 0 && (isBusy || errorText !== '')}
  <p class="t13 dim">
    If the machines do not answer,
    <button class="link" onclick={() => run(() => forgetThisDevice(chat))}>delete the keys now</button>, and remove this device
    from another one later.
  </p>
{/if}
<div class="ends">
  <button class="btn" disabled={isBusy} onclick={oncancel}>Cancel</button>
  {#if isLastAccess && chat.hasDevices}
    <button class="btn" disabled={isBusy} onclick={() => (view.dialog = { kind: 'recovery' })}>Make a recovery code</button>
  {/if}
  <button
    class="btn main"
    disabled={isBusy || (isLastAccess && !isAccepted)}
    onclick={() => run(() => (devices.others.length > 0 ? signOut(chat) : forgetThisDevice(chat)))}
  >
    Sign out
  </button>
</div>

<style>
  .ends {
    flex-wrap: wrap;
  }

  .accept {
    display: flex;
    gap: var(--s2);
    align-items: center;
    min-height: 44px;
  }
</style>
