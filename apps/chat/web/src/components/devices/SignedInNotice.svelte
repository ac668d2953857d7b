<script lang="ts">
  import { labelOf, deviceTypeOf } from '../../lib/devices/labels.ts';
  import { escapeName } from '../../lib/text/escape.ts';
  import { storageEvictingBrowser } from '../../lib/browser/home-screen.ts';
  import { getChat } from '../../state/context.ts';
  import { view } from '../../state/view.svelte.ts';
  import SafariHint from './SafariHint.svelte';

  /** A notice below the room list, shown after this browser has been added to an account. */
  const chat = getChat();
  const { devices } = chat;
  const NOTICE_MS = 10_000;
  let { signInRecord, others } = $derived(devices);
  const evictsStorage = storageEvictingBrowser(navigator) !== null;
  let name = $derived(escapeName(chat.name ?? ''));
  let lacksKeys = $derived(chat.rooms.list.some((room) => (chat.encryption.known(room.name)?.missing.length ?? 0) > 0));
  /** The other device shares its room keys only while it is open. */
  let isAwaitingKeys = $derived(!chat.rooms.hasListed || lacksKeys);

  $effect(() => {
    const timer =
      signInRecord?.by === 'device' && !evictsStorage && !isAwaitingKeys
        ? setTimeout(() => (devices.signInRecord = null), NOTICE_MS)
        : undefined;
    return () => clearTimeout(timer);
  });

  function remove() {
    view.dialog = others.length === 1 ? { kind: 'remove-device', key: others[0]?.key ?? '' } : { kind: 'profile' };
  }
</script>

{#if signInRecord !== null}
  <p class="told" role="status">
    {#if signInRecord.by === 'device'}
      This {deviceTypeOf(labelOf(navigator))} is now linked to your account, <bdi>{name}</bdi>.
      {#if isAwaitingKeys}Keep the chat open on your other device until your encrypted rooms can be read here.{/if}
    {:else}
      Welcome back, <bdi>{name}</bdi>.
      {#if signInRecord.outvoted}
        Somebody had removed this recovery code, so all your other devices have been signed out.
      {:else if others.length > 0}
        {others.length === 1 ? `Is your old ${deviceTypeOf(others[0]?.label ?? '')} lost?` : 'Is one of your devices lost?'}
        <button class="link" onclick={remove}>Remove it</button>
      {/if}
      {#if devices.lists?.ever.get(signInRecord.code)?.label === ''}
        This code is from an older version, so lying machines could have signed you in to the wrong account. Check your rooms,
        then make a new code.
      {/if}
    {/if}
    {#if evictsStorage}<SafariHint />{/if}
  </p>
{/if}
