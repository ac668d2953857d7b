<script lang="ts">
  import { escapeName } from '../lib/escape.ts';
  import { getChat } from '../state/context.ts';
  import Hello from './Hello.svelte';
  import KeepingHint from './KeepingHint.svelte';

  /** What somebody without a name and without a link sees. */
  const { arrival, devices, key } = getChat();
</script>

<Hello>
  <h1>This chat is by invitation</h1>
  <p class="lead" role="status">{escapeName(arrival.trouble) || 'Open the link that a friend sent you.'}</p>
  {#if key.isStandIn}<KeepingHint />{/if}
  <div class="ways">
    <button class="btn" onclick={() => (devices.way = 'device')}>I have another device</button>
    <button class="btn" onclick={() => (devices.way = 'code')}>I lost everything</button>
  </div>
</Hello>
