<script lang="ts">
  import { escapeName } from '../lib/escape.ts';
  import { getChat } from '../state/context.ts';
  import Hello from './Hello.svelte';
  import KeepingHint from './KeepingHint.svelte';

  /** The screen for a visitor who has neither a name nor an invitation link. */
  const { arrival, devices, key } = getChat();
  const isKnown = key.isStandIn || devices.lostNames.length > 0;
</script>

<Hello>
  <h1>{isKnown ? 'Welcome back' : 'This chat is by invitation'}</h1>
  <p class="lead" role="status">{escapeName(arrival.trouble) || (isKnown ? '' : 'Open the link that a friend sent you.')}</p>
  {#if isKnown}<KeepingHint />{/if}
  <div class="ways">
    <button class="btn" onclick={() => (devices.way = 'device')}>Link this device</button>
    <button class="btn" onclick={() => (devices.way = 'code')}>Use a recovery code</button>
  </div>
</Hello>
