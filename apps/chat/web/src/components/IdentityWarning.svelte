<script lang="ts">
  import type { PinCheck } from 'outvote-client/core';
  import { areEqual, toHex } from 'outvote-client/encoding';

  let { change, onaccept }: { change: PinCheck & { kind: 'changed' }; onaccept: () => void } = $props();
  /**
   * H20: a fork. Both committees descend from the chat's first committee, but neither descends from
   * the other.
   */
  let isFork = $derived(areEqual(change.pinned.cluster, change.shown.cluster));
</script>

<main class="alone" role="alert">
  <h1>This chat’s identity has changed</h1>
  {#if isFork}
    <p>
      This server’s record of which machines joined and left the chat differs from the record that your browser saved. Somebody
      may be using the keys of former machines to impersonate the chat.
    </p>
    <p>
      No messages are loaded or sent until you decide. Ask a machine’s owner to run <code>outvote committee show</code>, and
      compare the ID that it prints with the one under Details.
    </p>
  {:else}
    <p>
      Different machines now run the chat at this address than on your first visit. That is expected if the chat was set up again
      from scratch. Otherwise, somebody may be impersonating it.
    </p>
    <p>
      No messages are loaded or sent until you decide. Ask a machine’s owner to run <code>outvote status</code>, and compare the
      ID that it prints with the one under Details.
    </p>
  {/if}
  <details>
    <summary>Details</summary>
    <dl>
      <dt>Before</dt>
      <dd><code>{toHex(isFork ? change.pinned.digest : change.pinned.cluster)}</code>, {change.pinned.n} machines</dd>
      <dt>Now</dt>
      <dd><code>{toHex(isFork ? change.shown.digest : change.shown.cluster)}</code>, {change.shown.n} machines</dd>
    </dl>
  </details>
  <button class="btn main" onclick={onaccept}>Trust these machines</button>
</main>
