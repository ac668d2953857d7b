<script lang="ts">
  import { escapeName } from '../lib/escape.ts';
  import { getChat } from '../state/context.ts';
  import Dialog from './Dialog.svelte';
  import Face from './Face.svelte';
  import Icon from './Icon.svelte';

  const chat = getChat();

  let name = $derived(chat.name ?? '');
  const { key } = chat;
</script>

<Dialog title="Your profile">
  <div class="person">
    <Face {name} size="l" />
    <div class="grow">
      <b data-testid="own-name"><bdi>{escapeName(name)}</bdi></b>
      <p class="t13 dim">Only this browser can write as <bdi>{escapeName(name)}</bdi>.</p>
    </div>
  </div>
  <p>
    The key of your name is kept in this browser, for this address.
    {#if !key.isLasting}
      This window forgets it when you close it.
    {:else}
      If you clear the data of this page, your name is gone.
    {/if}
  </p>
  {#if key.isExtractable}<p>This browser cannot lock the key away: it lies in the data of this page.</p>{/if}
  <details>
    <summary><Icon name="next" small />Details</summary>
    <dl>
      <dt>Your public key</dt>
      <dd>
        <code>{chat.me.match(/.{8}/g)?.join(' ')}</code><br />Others can see it. Proofs name it as the author of what you write.
      </dd>
    </dl>
  </details>
</Dialog>
