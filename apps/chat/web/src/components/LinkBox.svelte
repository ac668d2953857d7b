<script lang="ts">
  import { type Snippet, untrack } from 'svelte';
  import { copy } from '../lib/browser/copy.ts';
  import { baseUrl, isLocal as isLocalAddress } from 'outvote-client/browser';
  import { placeIn } from '../lib/chat/invitation.ts';
  import Icon from './Icon.svelte';
  import Qr from './Qr.svelte';

  /**
   * Shows a link, its QR code and a description. `url` is empty while the link is being created.
   * `ongive` is called once somebody else may have the link.
   */
  type Props = { url: string; isMain?: boolean; ongive?: () => void; children: Snippet };
  let { url, isMain = true, ongive, children }: Props = $props();
  let address = $derived(url || baseUrl());
  /** A phone cannot open a link to a local address, so such a link gets no QR code. */
  let isLocal = $derived(isLocalAddress(address));
  /** A browser does not need the replicas' addresses, and a shorter code is easier to scan. */
  let browserUrl = $derived(url.replace(/#[\w-]{154,}\.\w+$/, (fragment) => `#${placeIn(fragment)}`));
  let isCopied = $state(false);

  // Treat the link as shared once its QR code is visible, because a scan cannot be detected.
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

  function shareLink() {
    ongive?.();
    // The promise is rejected if the user closes the system's share menu.
    navigator.share({ url }).catch(() => undefined);
  }
</script>

<div class="invite">
  <div class="grow">
    {@render children()}
    {#if isLocal}<p class="t13 terms">
        This link only opens in a browser on this machine. For friends elsewhere, make a link with
        <code>outvote chat invite</code>, or set up HTTPS as described in docs/networks.md.
      </p>{:else if !address.startsWith('https:')}<p class="t13 terms">
        This address does not use HTTPS, so others on the network can intercept the chat, and your friends get no notifications.
        The machine's owner can fix this by setting up HTTPS.
      </p>{/if}
  </div>
  {#if !isLocal}<Qr url={browserUrl} label="QR code of the link" />{/if}
</div>
<div class="linkbox">
  <input class="field" readonly aria-label="Link" value={url} oncopy={ongive} />
  {#if 'share' in navigator}
    <button class="btn" aria-label="Share the link" disabled={url === ''} onclick={shareLink}><Icon name="share" /></button>
  {/if}
  <button class={['btn', { main: isMain }]} disabled={url === ''} onclick={copyLink}>
    <Icon name={isCopied ? 'check' : 'copy'} />{isCopied ? 'Copied' : 'Copy link'}
  </button>
</div>
