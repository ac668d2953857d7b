<script lang="ts">
  import { isTouchDevice } from '../lib/browser/fields.ts';
  import { isInstalled, storageEvictingBrowser } from '../lib/browser/home-screen.ts';
  import { isAppStorable } from '../lib/browser/service-worker.ts';
  import { getChat } from '../state/context.ts';
  import { notificationSettings } from '../state/notification-settings.svelte.ts';

  /** Explains when notifications arrive, or why they do not and how to fix that. */

  const chat = getChat();
  const needsHomeScreen = storageEvictingBrowser(navigator)?.isDock === false;
  /** A replica's own error text is unsigned, so only its code is used. */
  const ERRORS = new Map([
    [
      'subscribe',
      'This browser could not reach its push service. Check your connection, and that its settings allow push messages.',
    ],
    ['store', 'The machines did not accept this browser’s push subscription.'],
    ['gone', 'A machine reports that the push subscription has ended. It is renewed within a day, when you open the chat.'],
    ['endpoint-not-allowed', 'A machine does not allow this browser’s push service. Ask its owner to add it to push.hosts.'],
    ['address-not-allowed', 'A machine found no public address for this browser’s push service. Ask its owner to check its DNS.'],
    ['unavailable', 'A machine could not reach this browser’s push service. It tries again with the next message.'],
  ]);
  let missing = $derived([
    ...(isAppStorable() ? [] : ['its address used HTTPS']),
    ...(chat.isUpgrading ? ['its machines were upgraded'] : []),
  ]);
  const REJECTED = 'A machine reports that the push service rejected its message. Ask its owner to run “outvote doctor”.';
</script>

{#if notificationSettings.permission === 'default'}
  Notifications are off in this browser. <button class="link" onclick={() => notificationSettings.allow()}>Turn them on</button>
{:else if notificationSettings.permission === 'granted' && chat.push?.error}
  Notifications may not arrive while the chat is closed. {ERRORS.get(chat.push.error) ?? REJECTED}
  <button class="link" onclick={() => chat.push?.check()}>Check again</button>
{:else if notificationSettings.permission === 'granted' && chat.push?.isOn}
  Notifications also arrive while the chat is closed{isTouchDevice ? '' : ', as long as the browser is running'}.
{:else if notificationSettings.permission === 'granted' && chat.push?.isPossible}
  Setting up notifications for when the chat is closed …
{:else if notificationSettings.permission === 'granted'}
  {#if isTouchDevice}
    Notifications are on, but they stop about a minute after you switch apps or lock the screen.
  {:else}
    Notifications are on, but only while this page is open in a tab that the browser has not put to sleep.
  {/if}
  {#if missing.length > 0}They would also arrive while the chat is closed if {missing.join(' and ')}.{/if}
{:else if !isSecureContext}
  Notifications need an HTTPS address, and this address is plain HTTP.
{:else if notificationSettings.permission === 'denied' && isInstalled()}
  Notifications are blocked for this app. Open your device’s settings, choose Notifications and then this app, and allow them.
{:else if notificationSettings.permission === 'denied'}
  Your browser blocks notifications from this page. Press the icon to the left of its address, and allow them there.
{:else if needsHomeScreen}
  On an iPhone or iPad, only the installed app gets notifications. Press Share and then “Add to Home Screen”. Open the new icon,
  and link it as another device.
{:else}
  This browser does not show notifications.
{/if}
