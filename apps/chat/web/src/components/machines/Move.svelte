<script lang="ts">
  import { baseUrl } from 'outvote-client/browser';
  import { originsIn, reachableFrom } from 'outvote-client/core';
  import { getChat } from '../../state/context.ts';
  import { view } from '../../state/view.svelte.ts';
  import Choice from '../Choice.svelte';
  import AddDevice from '../devices/AddDevice.svelte';
  import Dialog from '../Dialog.svelte';

  /** Moves the user to another member's web app, by linking that web app as a new device. */
  const chat = getChat();
  const { cluster, replicas } = chat;

  let targets = $derived.by(() => {
    const here = baseUrl();
    // Links may lead to plain HTTP, which a web app on HTTPS cannot contact itself.
    const announced = reachableFrom(here.replace(/^https/, 'http'), originsIn(chat.description));
    return announced
      .map(({ id, url }) => replicas.responsive.find((origin) => origin.id === id) ?? { id, url })
      .filter(({ id, url }) => url !== here && cluster.sides[id] === 'agrees')
      .map(({ id, url }) => ({ url, name: cluster.nameOf(id) }));
  });
  let chosen = $state.raw<{ url: string; name: string } | null>(null);
</script>

{#if chosen !== null}
  <AddDevice moveTo={chosen} />
{:else}
  <Dialog title="Move to another machine">
    <p>
      This browser keeps your key for {location.host} only. To use your account at another machine’s address, add that address as a
      new device. You keep your name, rooms and messages.
    </p>
    {#if targets.length === 0}
      <p>No other machine offers the chat to browsers right now. Save a recovery code, so that you can sign in there later.</p>
    {:else}
      <ul class="rows" aria-label="Machines">
        {#each targets as target (target.url)}
          <Choice icon="laptop" label={target.name} about={target.url} asks onclick={() => (chosen = target)} />
        {/each}
      </ul>
    {/if}
    <div class="ends">
      <button class="btn" onclick={() => (view.dialog = { kind: 'recovery' })}>Save a recovery code</button>
    </div>
  </Dialog>
{/if}
