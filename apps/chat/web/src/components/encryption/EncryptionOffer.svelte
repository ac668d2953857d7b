<script lang="ts">
  import { untrack } from 'svelte';
  import { escapeName } from '../../lib/text/escape.ts';
  import { list } from '../../lib/text/english.ts';
  import { getChat } from '../../state/context.ts';
  import { outsiders } from '../../state/encryption/outsiders.ts';
  import { Members } from '../../state/members.svelte.ts';
  import { nameEncryptedRoom } from '../../state/encryption/inviting.ts';

  const chat = getChat();

  /** Tells the owner of an unencrypted private room which non-members could read it, if any. */
  let { room }: { room: string } = $props();
  const members = untrack(() => new Members(chat, room));
  let names = $derived(members.isKnown ? outsiders(chat, members.all) : []);
  let isBusy = $state(false);
  let errorText = $state('');

  async function seal() {
    isBusy = true;
    errorText = await nameEncryptedRoom(chat, room);
    isBusy = false;
  }
</script>

{#if names.length > 0}
  {#if errorText === ''}
    <span class="desk">
      {list(names)} could read this room, too: it is stored unencrypted on their {names.length === 1 ? 'machine' : 'machines'}.
    </span>
    <span class="phone">{list(names)} could read this.</span>
  {:else}
    <span>{escapeName(errorText)}</span>
  {/if}
  <button class="link" disabled={isBusy} onclick={seal}>Encrypt it</button>
{/if}
