<script lang="ts">
  import type { PinCheck } from '../lib/pinned-committee.ts';
  import { areEqual, toHex } from '../lib/bytes.ts';

  let { change, onaccept }: { change: PinCheck & { kind: 'changed' }; onaccept: () => void } = $props();
  /**
   * H20: a fork. Both committees descend from the chat's first committee, but neither descends from
   * the other.
   */
  let isFork = $derived(areEqual(change.pinned.cluster, change.shown.cluster));
</script>

<main class="alone" role="alert">
  <h1>These are not the machines that you know</h1>
  {#if isFork}
    <p>
      The machines of this chat have changed, and this one tells of other changes than this browser knows. Somebody may have the
      keys of former machines.
    </p>
    <p>Nothing is read or sent until you decide. Ask a member for the name that <code>outvote committee show</code> prints.</p>
  {:else}
    <p>
      On your first visit this browser wrote down which machines keep the chat at this address. Now other ones answer. If you
      started the chat anew, that is the reason. If not, somebody may want you to believe machines of their own.
    </p>
    <p>
      Nothing is read or sent until you decide. To be sure, ask another member for the name of the chat: <code>
        outvote status
      </code> prints it.
    </p>
  {/if}
  <details>
    <summary>Details</summary>
    <dl>
      <dt>Known</dt>
      <dd><code>{toHex(isFork ? change.pinned.digest : change.pinned.cluster)}</code>, {change.pinned.n} machines</dd>
      <dt>Now</dt>
      <dd><code>{toHex(isFork ? change.shown.digest : change.shown.cluster)}</code>, {change.shown.n} machines</dd>
    </dl>
  </details>
  <button class="btn main" onclick={onaccept}>I know these machines</button>
</main>
