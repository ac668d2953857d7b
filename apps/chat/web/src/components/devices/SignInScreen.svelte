<script lang="ts">
  import { untrack } from 'svelte';
  import { readOfferCode } from '../../lib/devices/codes.ts';
  import { deviceName } from '../../lib/devices/labels.ts';
  import { escapeName } from '../../lib/text/escape.ts';
  import { fullTime } from '../../lib/text/times.ts';
  import { list } from '../../lib/text/english.ts';
  import { getChat } from '../../state/context.ts';
  import { SignIn } from '../../state/devices/sign-in.svelte.ts';
  import WelcomeLayout from '../WelcomeLayout.svelte';
  import CodeDisplay from './CodeDisplay.svelte';
  import StorageWarning from './StorageWarning.svelte';
  import RevokedDevice from './RevokedDevice.svelte';

  /**
   * Offers two ways to sign in to an existing account: with another device, or with the recovery
   * code.
   */
  const chat = getChat();
  const { devices } = chat;
  const joining = new SignIn(chat);
  let { signInMethod, offered } = $derived(devices);
  let typed = $state('');

  const go = (isConfirmed = false) =>
    signInMethod === 'code' ? joining.byCode(typed, isConfirmed) : joining.byDevice(typed, isConfirmed);

  // A scanned code is submitted automatically, without a click.
  $effect(() => {
    void signInMethod;
    typed = readOfferCode(offered) ?? offered.replace(/^#device=/i, '');
    if (offered !== '') {
      void untrack(go);
    }
    return () => joining.stop();
  });

  function submit(event: Event) {
    event.preventDefault();
    if (!joining.isBusy) {
      void go();
    }
  }

  const focus = (field: HTMLElement) => field.focus();
</script>

{#snippet answer()}
  <p class="answer" id="about-code" role="status">{escapeName(joining.errorText)}</p>
{/snippet}

<WelcomeLayout>
  {#if signInMethod === null}
    <RevokedDevice />
  {:else if joining.shown !== null}
    <h1 tabindex="-1" {@attach focus}>Does your other device show the same number?</h1>
    <CodeDisplay signs={joining.shown.digits} kind="digits" />
    <p class="lead">If it does, press “Yes” there to sign in here as <bdi>{escapeName(joining.shown.name)}</bdi>.</p>
    <small>If the number is different, press “No” there, and no device is linked.</small>
  {:else if joining.isWaiting}
    <h1 tabindex="-1" {@attach focus}>Waiting for your other device</h1>
    <p class="lead">Keep the chat open there. Both devices will then show a number.</p>
    <small><button class="link" onclick={() => devices.turn(null)}>Cancel</button></small>
  {:else if joining.removing?.isAll === true}
    <h1 tabindex="-1" {@attach focus}>Remove all your other devices?</h1>
    <p class="lead">
      This recovery code was removed by one of your devices, which may have been stolen. If you continue, these devices lose
      access to your account:
      <bdi>{list(joining.removing.devices.map(deviceName))}</bdi>. Any other recovery code is removed, too.
    </p>
    <div class="ways">
      <button class="btn" onclick={() => joining.stop()}>Cancel</button>
      <button class="btn main" onclick={() => joining.byCode(typed, true, 'all')}>Remove them and continue</button>
    </div>
  {:else if joining.removing !== null}
    <h1 tabindex="-1" {@attach focus}>Choose a device to remove</h1>
    <p class="lead">
      You have reached the limit of {joining.removing.devices.length} devices. The one that you remove loses access to your account,
      and this browser takes its place.
    </p>
    <ul class="rows" aria-label="Devices">
      {#each joining.removing.devices as one (one.key)}
        <li>
          <div class="grow">
            <bdi>{deviceName(one)}</bdi>
            <div class="dim">Last used {fullTime(one.usedUs)}</div>
          </div>
          <button class="btn small" aria-label="Remove {deviceName(one)}" onclick={() => joining.byCode(typed, true, one)}>
            Remove
          </button>
        </li>
      {/each}
    </ul>
    <small><button class="link" onclick={() => joining.stop()}>Cancel</button></small>
  {:else if joining.asking !== ''}
    {const now = $derived(escapeName(chat.name ?? ''))}
    {const then = $derived(escapeName(joining.asking))}
    <h1 tabindex="-1" {@attach focus}>Switch from <bdi>{now}</bdi> to <bdi>{then}</bdi>?</h1>
    <p class="lead">
      This browser then no longer reads or writes as <bdi>{now}</bdi>, and that name stays taken. Continue only if the code is
      your own.
      {#if devices.listed.length <= 1}
        <b>You have no other device and no recovery code for <bdi>{now}</bdi>, so you may lose that account permanently.</b>
      {/if}
    </p>
    <div class="ways">
      <button class="btn main" onclick={() => devices.turn(null)}><span class="cut">Stay <bdi>{now}</bdi></span></button>
      <button class="btn" onclick={() => go(true)}><span class="cut">I am <bdi>{then}</bdi></span></button>
    </div>
  {:else if signInMethod === 'device'}
    <h1>Link this device to your account</h1>
    <p class="lead">
      On your other device, press your profile picture, then “Link a new device”. Type the code that it shows. If you open this
      chat at a different web address, you must link again, even in the same browser.
    </p>
    <StorageWarning isReturning />
    <form onsubmit={submit}>
      <input
        class="field spell"
        bind:value={typed}
        aria-label="Code from your other device"
        aria-describedby="about-code"
        placeholder="Code"
        autocomplete="off"
        autocapitalize="none"
        spellcheck="false"
        required
        {@attach focus}
      />
      <button class="btn main" disabled={joining.isBusy}>Continue</button>
    </form>
    {@render answer()}
    <small>
      <button class="link" onclick={() => devices.turn('code')}>Use a recovery code</button>
      <button class="link" onclick={() => devices.turn(null)}>Back</button>
    </small>
  {:else}
    <h1>Type your recovery code</h1>
    <StorageWarning isReturning />
    <form class="tall" onsubmit={submit}>
      <textarea
        class="field spell"
        bind:value={typed}
        aria-label="Recovery code"
        aria-describedby="about-code"
        autocomplete="off"
        autocapitalize="none"
        spellcheck="false"
        required
        onkeydown={(event) => event.key === 'Enter' && submit(event)}
        {@attach focus}></textarea>
      <button class="btn main" disabled={joining.isBusy}>Recover my account</button>
    </form>
    {@render answer()}
    <small>
      No code? Ask a friend to invite you again, and pick a new name.<br />
      <button class="link" onclick={() => devices.turn(null)}>Back</button>
    </small>
  {/if}
</WelcomeLayout>

<style>
  .rows {
    width: 100%;
    max-width: 380px;
    margin-bottom: var(--s4);
    text-align: start;
  }
</style>
