<script lang="ts">
  import { type Snippet, untrack } from 'svelte';
  import { copy } from '../lib/copy.ts';
  import { isLocal as isLocalAddress } from '../lib/home.ts';
  import Icon from './Icon.svelte';
  import Qr from './Qr.svelte';

  /**
   * A link with its QR code, and what it is good for. It may still be on its way. `ongive` is
   * called once somebody may have it.
   */
  type Props = { url: string; isMain?: boolean; ongive?: () => void; children: Snippet };
  let { url, isMain = true, ongive, children }: Props = $props();
  /** Then no phone can follow the code. */
  const isLocal = isLocalAddress();
  let isCopied = $state(false);

  // Nobody tells when a phone has scanned the code.
  $effect(() => {
    if (!isLocal && url !== '') {
      untrack(() => ongive?.());
    }
  });

  async function copyLink() {
    isCopied = await copy(url);
    ongive?.();
    setTimeout(() => (isCopied = false), 2_000);
  }
</script>

<div class="invite">
  <div class="grow">
    {@render children()}
    {#if isLocal}<p class="t13 terms">
        This address works on this machine alone. For friends elsewhere, put a web server with HTTPS before it, and invite them
        from the page there.
      </p>{:else if !isSecureContext}<p class="t13 terms">
        This address has no HTTPS: others in the network can read along, and your friends get no notifications. Whoever runs the
        machine can put a web server with HTTPS before it.
      </p>{/if}
  </div>
  {#if !isLocal}<Qr {url} label="QR code of the link" />{/if}
</div>
<div class="linkbox">
  <input class="field" readonly aria-label="Link" value={url} oncopy={ongive} />
  <button class={['btn', { main: isMain }]} disabled={url === ''} onclick={copyLink}>
    <Icon name={isCopied ? 'check' : 'copy'} />{isCopied ? 'Copied' : 'Copy link'}
  </button>
</div>
