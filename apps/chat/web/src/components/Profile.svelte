<script lang="ts">
  import { OVERRIDE_AFTER_US, wasListedLongEnough } from '../lib/devices/list-rules.ts';
  import { escapeName } from '../lib/text/escape.ts';
  import { storageEvictingBrowser } from '../lib/browser/home-screen.ts';
  import { dayName, fullDate } from '../lib/text/times.ts';
  import { blocked } from '../state/blocked.svelte.ts';
  import { getChat } from '../state/context.ts';
  import { view } from '../state/view.svelte.ts';
  import Choice from './Choice.svelte';
  import DeviceRows from './devices/DeviceRows.svelte';
  import SafariHint from './devices/SafariHint.svelte';
  import SignOut from './devices/SignOut.svelte';
  import Dialog from './Dialog.svelte';
  import Avatar from './Avatar.svelte';
  import Icon from './Icon.svelte';
  import PersonName from './PersonName.svelte';
  import ProfileRows from './user-profiles/ProfileRows.svelte';

  const chat = getChat();

  let name = $derived(chat.name ?? '');
  const { key } = chat;
  let code = $derived(chat.devices.listed.findLast(({ isCode }) => isCode));

  let aboutCode = $derived.by(() => {
    if (code === undefined) {
      return 'None yet';
    }
    const since = `Created ${dayName(code.sinceUs).replace('Today', 'today')}`;
    if (code.label === '') {
      return `${since}. Please make a new one: this code is from an older version, and lying machines could link it to the wrong account`;
    }
    const isTooNew = !wasListedLongEnough(code, chat.source.nowUs);
    return isTooNew
      ? `${since}. Protects you if a device is stolen, starting ${fullDate(code.sinceUs + OVERRIDE_AFTER_US)}`
      : since;
  });
  let isSigningOut = $state(false);

  function becomeAnother() {
    view.dismiss();
    chat.devices.signInMethod = 'device';
  }

  $effect(() => blocked.keys.forEach((one) => chat.people.noteName(one, '')));
</script>

{#snippet profile()}
  <div class="person">
    <Avatar {name} person={chat.me} size="l" />
    <div class="grow">
      <b data-testid="own-name">
        {#if chat.people.displayNameOf(chat.me) === ''}<bdi>{escapeName(name)}</bdi>{:else}<PersonName key={chat.me} />{/if}
      </b>
      <p class="t13 dim">
        Only your own devices can write as <bdi>{escapeName(name)}</bdi>.
      </p>
    </div>
  </div>
  {#if !key.isKeyPersistent}
    <p>This window cannot store anything, so it signs you out when you close it.</p>
  {:else if storageEvictingBrowser(navigator) !== null}
    <p class="t13"><SafariHint /></p>
  {/if}
  {#if !chat.isUpgrading && chat.userProfiles !== null}<ProfileRows profiles={chat.userProfiles} />{/if}
  {#if chat.hasDevices}<DeviceRows />{/if}
  <ul class="rows">
    {#if chat.hasDevices}
      <Choice icon="key" label="Recovery code" about={aboutCode} asks onclick={() => (view.dialog = { kind: 'recovery' })} />
    {/if}
    <Choice
      icon="laptop"
      label="Machines"
      about={chat.cluster.shown?.trust.ariaLabel ?? ''}
      asks
      onclick={() => (view.dialog = { kind: 'machines' })}
    />
    <Choice icon="leave" label="Sign out" about="For a borrowed or shared computer" asks onclick={() => (isSigningOut = true)} />
    {#each blocked.keys as one (one)}
      {const person = $derived(chat.people.shown(one))}
      <!-- This browser may have blocked people in an earlier chat. -->
      {#if person !== ''}<Choice icon="block" label="Unblock {person}" onclick={() => blocked.set(one, false)} />{/if}
    {/each}
  </ul>
  <details>
    <summary><Icon name="next" small />Details</summary>
    <dl>
      <dt>Your public key</dt>
      <dd>
        <code>{chat.me.match(/.{8}/g)?.join(' ')}</code><br />Others can see it.
      </dd>
      <dt>This device</dt>
      <dd>
        {#if chat.device !== chat.me}<code>{chat.device.match(/.{8}/g)?.join(' ')}</code><br />{/if}
        This device’s key is stored in this browser, for this address only. It signs the messages that you send from here.
        {#if key.isExtractable}This browser has no protected key storage, so the key is stored with the site’s ordinary data.{/if}
        {#if chat.hasDevices}<br /><button class="link" onclick={becomeAnother}>Switch to another account of yours</button>{/if}
      </dd>
    </dl>
  </details>
{/snippet}

<Dialog title={isSigningOut ? 'Sign out of this browser?' : 'Your profile'} step={String(isSigningOut)}>
  {#if isSigningOut}<SignOut oncancel={() => (isSigningOut = false)} />{:else}{@render profile()}{/if}
</Dialog>
