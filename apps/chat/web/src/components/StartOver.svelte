<script lang="ts">
  import { LOBBY } from '../lib/chat/rooms.ts';
  import { escapeName } from '../lib/text/escape.ts';
  import { midSentence } from '../lib/committee/machine-names.ts';
  import { setReplicaBehaviour } from '../state/behaviours.ts';
  import { getChat } from '../state/context.ts';
  import { demo } from '../state/demo.svelte.ts';
  import { startOver } from '../state/demo-reset.ts';

  const chat = getChat();

  /**
   * Restores a healthy demo. It repairs a faulty replica where possible, and restarts the demo only
   * if a replica has permanently lost its vote. All users are warned first and can cancel the
   * restart.
   */
  const { cluster } = chat;
  let errorText = $state('');
  let fixable = $derived(cluster.broken.filter((replica) => !cluster.isLost(replica)));
  let isLost = $derived(cluster.broken.some((replica) => cluster.isLost(replica)));

  /**
   * A restart deletes all messages, so only an owner of the Lobby may request it, if the Lobby has
   * an owner.
   */
  let lobby = $derived(chat.rooms.info(LOBBY));
  let owner = $derived(lobby?.role === 'owner' ? null : (lobby?.owner ?? null));
</script>

<div class="again" role="status">
  {#if errorText !== ''}<span class="t13">{escapeName(errorText)}.</span>{/if}
  {#each fixable as replica (replica.id)}<button
      class="btn small"
      onclick={async () => (errorText = await setReplicaBehaviour(chat, replica.id, 'honest'))}
    >
      Fix {midSentence(cluster.nameOf(replica.id))}
    </button>{/each}
  {#if isLost && owner === null}
    <button class="btn small" disabled={demo.restart !== null} onclick={async () => (errorText = await startOver(chat))}>
      Start over
    </button>
  {:else if isLost}
    <span class="t13">
      Starting over deletes all messages. <bdi>
        {escapeName(chat.people.nameOf(owner ?? '') || 'The owner of the Lobby')}
      </bdi> can do that.
    </span>
  {/if}
</div>

<style>
  .again {
    display: flex;
    flex-wrap: wrap;
    gap: var(--s2);
    align-items: center;
    margin-top: var(--s2);
  }
</style>
