<script lang="ts">
  import { escapeName } from '../lib/text/escape.ts';
  import { getChat } from '../state/context.ts';
  import { lazy } from '../state/lazy.svelte.ts';
  import WelcomeLayout from './WelcomeLayout.svelte';
  import LazyStorageWarning from './LazyStorageWarning.svelte';

  /** The screen for a visitor who has neither a name nor an invitation link. */
  const { invitationFlow, devices, key } = getChat();
  const isKnown = key.isStandIn || devices.lostNames.length > 0;
</script>

<WelcomeLayout>
  <h1>{isKnown ? 'Welcome back' : 'This chat is by invitation'}</h1>
  <p class="lead" role="status">
    {escapeName(invitationFlow.errorText) || (isKnown ? '' : 'Open the link that a friend sent you.')}
  </p>
  {#if isKnown}<LazyStorageWarning />{:else if lazy.parts !== null}<lazy.parts.UsualAddress />{/if}
  {#if lazy.parts !== null}<lazy.parts.PasteInvitation />{/if}
  <div class="ways">
    <button class="btn" onclick={() => (devices.signInMethod = 'device')}>Link this device</button>
    <button class="btn" onclick={() => (devices.signInMethod = 'code')}>Use a recovery code</button>
  </div>
</WelcomeLayout>
