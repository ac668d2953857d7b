<script lang="ts">
  import { escapeName } from '../../lib/text/escape.ts';
  import { storageEvictingBrowser } from '../../lib/browser/home-screen.ts';
  import { list } from '../../lib/text/english.ts';
  import { getChat } from '../../state/context.ts';
  import SafariHint from './SafariHint.svelte';

  /**
   * Warns that the browser may lose the user's key. Unless `isReturning` is set, it also reports a
   * key that was already lost.
   */
  let { isReturning = false }: { isReturning?: boolean } = $props();
  const { key, devices } = getChat();
  const lost = list(devices.lostNames.map(escapeName));
</script>

{#if key.isStandIn && !isReturning}
  <p class="hint">
    You were here before, but this browser cannot read your key now. The key has not been deleted: restart the browser and try
    again. If you pick a new name, it only lasts until your old key can be read again.
  </p>
{:else if !key.isKeyPersistent}
  <p class="hint">
    This window cannot store anything, so it signs you out when you close it. Open the chat in an ordinary window, and allow
    cookies for it.
  </p>
{:else if lost !== '' && !isReturning}
  <p class="hint">
    You were <bdi>{lost}</bdi> here, but this browser has deleted your key. Link this device from another one, or press “Use a recovery
    code” and use your recovery code. Without either, you need a new name.
  </p>
{:else if storageEvictingBrowser(navigator) !== null}
  <p class="hint"><SafariHint /></p>
{/if}
