<script lang="ts">
  import { copy } from '../../lib/browser/copy.ts';
  import { storageEvictingBrowser } from '../../lib/browser/home-screen.ts';
  import { getChat } from '../../state/context.ts';
  import Icon from '../Icon.svelte';

  /** Warns Safari users that the browser may delete their key, and explains how to prevent that. */
  const browser = storageEvictingBrowser(navigator);
  const chat = getChat();
  let isCopied = $state(false);
</script>

{#if browser !== null}
  {browser.name} signs you out and deletes your key if you do not visit for a week. To prevent that, press
  <span role="img" aria-label="Share"><Icon name="share" small /></span>, then “Add to {browser.isDock ? 'Dock' : 'Home Screen'}”.
  <!-- The installed app does not share the browser's storage, and so has no key. -->
  {#if chat.name === null && chat.invitationFlow.invitation !== null}
    Open the new icon, and paste this invitation there.
    <button class="link" onclick={async () => (isCopied = await copy(location.href))}>
      {isCopied ? 'Copied' : 'Copy the invitation'}
    </button>
  {:else if chat.name === null}
    Do that first, and continue there.
  {:else}
    Then open it and press “Link this device”.
  {/if}
{/if}
