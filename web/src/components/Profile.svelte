<script lang="ts">
  import { escapeName } from '../lib/escape.ts';
  import { blocked } from '../state/blocked.svelte.ts';
  import { getChat } from '../state/context.ts';
  import { view } from '../state/view.svelte.ts';
  import Choice from './Choice.svelte';
  import Dialog from './Dialog.svelte';
  import Face from './Face.svelte';
  import Icon from './Icon.svelte';

  const chat = getChat();

  let name = $derived(chat.name ?? '');
  const { key } = chat;

  $effect(() => blocked.keys.forEach((one) => chat.people.hear(one, '')));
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
  <ul class="rows">
    <Choice
      icon="laptop"
      words="Machines"
      about={chat.cluster.shown?.trust.spoken ?? ''}
      asks
      onclick={() => (view.dialog = { kind: 'machines' })}
    />
    {#each blocked.keys as one (one)}
      {@const who = chat.people.shown(one)}
      <!-- This browser may have blocked people in an earlier chat. -->
      {#if who !== ''}<Choice icon="block" words="Unblock {who}" onclick={() => blocked.set(one, false)} />{/if}
    {/each}
  </ul>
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
