<script lang="ts">
  import { getChat } from '../../state/context.ts';
  import { otherAddresses } from '../../state/machines.ts';
  import { view } from '../../state/view.svelte.ts';
  import Choice from '../Choice.svelte';
  import AddDevice from '../devices/AddDevice.svelte';
  import Dialog from '../Dialog.svelte';

  /** Moves the user to another member's web app, by linking that web app as a new device. */
  const chat = getChat();
  const { cluster } = chat;

  let targets = $derived(otherAddresses(chat).filter(({ id }) => cluster.sides[id] === 'agrees'));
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
