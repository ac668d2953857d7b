<script lang="ts">
  import { type Snippet, untrack } from 'svelte';
  import { changesOf } from '../../state/changes.svelte.ts';
  import { getChat } from '../../state/context.ts';
  import { view } from '../../state/view.svelte.ts';

  /** Shows a pending membership request to the owner who must approve it, or else the children. */
  let { children }: { children?: Snippet } = $props();
  const chat = getChat();
  const changes = changesOf(chat);
  let asked = $derived(changes.asked);

  $effect(() => {
    if (chat.isInviteOnly) {
      void untrack(() => chat.encryption.hosts.learn());
    }
  });
</script>

{#if asked !== undefined}
  {const { id } = $derived(asked)}
  <span>A change of machines needs your approval.</span>
  <button class="link" onclick={() => (view.dialog = { kind: 'change', id })}>Review</button>
{:else}
  {@render children?.()}
{/if}
