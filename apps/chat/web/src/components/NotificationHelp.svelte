<script lang="ts">
  import { isTouchDevice } from '../lib/fields.ts';
  import { notificationSettings } from '../state/notification-settings.svelte.ts';

  /** Explains when notifications arrive, or why they do not and how to fix that. */
</script>

{#if notificationSettings.permission === 'default'}
  Notifications are off in this browser. <button class="link" onclick={() => notificationSettings.allow()}>Turn them on</button>
{:else if notificationSettings.permission === 'granted' && isTouchDevice}
  Notifications stop about a minute after you switch apps or lock the screen, because phones and tablets pause the page. You will
  see new messages when you return.
{:else if notificationSettings.permission === 'granted'}
  Notifications arrive only while this page is open in a tab. They stop if the browser puts the tab to sleep.
{:else if !isSecureContext}
  Notifications need an HTTPS address, and this address is plain HTTP.
{:else if notificationSettings.permission === 'denied'}
  Your browser blocks notifications from this page. Press the icon to the left of its address, and allow them there.
{:else}
  This browser does not show notifications. On an iPhone, add the page to the home screen first. Even then, they stop soon after
  you switch apps or lock the screen.
{/if}
