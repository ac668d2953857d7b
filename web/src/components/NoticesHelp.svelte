<script lang="ts">
  import { notices } from '../state/notices.svelte.ts';

  /** Why no notification comes, and what the visitor can do about it. */
</script>

{#if notices.permission === 'default'}
  Notifications are off in this browser. <button class="link" onclick={() => notices.allow()}>Turn them on</button>
{:else if notices.permission === 'granted'}
  Notifications come while this page is open, also in the background.
{:else if !isSecureContext}
  No notifications can come from this address.
{:else if notices.permission === 'denied'}
  Your browser blocks notifications from this page. Press the sign to the left of its address, and allow them there.
{:else}
  This browser shows no notifications. On an iPhone they come once the page stands on the home screen.
{/if}
