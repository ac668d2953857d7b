<script lang="ts">
  import { LOBBY } from '../lib/chat/rooms.ts';
  import { escapeName } from '../lib/escape.ts';
  import { within } from '../lib/machine-names.ts';
  import type { ReplicaStatus } from '../lib/status.ts';
  import { getChat } from '../state/context.ts';
  import { startOver, tellReplica } from '../state/traitor.ts';

  const chat = getChat();

  /**
   * Makes a demonstration whole: mends a machine that can be mended, and begins again only where a
   * vote is lost for good, once the visitor knows what goes with it.
   */
  let { onmend }: { onmend?: (id: number, before: string) => void } = $props();
  const { cluster } = chat;
  let phase = $state<'asking' | 'beginning' | null>(null);
  let trouble = $state('');
  let mendable = $derived(cluster.broken.filter((replica) => !cluster.isLost(replica)));
  let isLost = $derived(cluster.broken.some((replica) => cluster.isLost(replica)));

  /** All messages go, so it is for an owner of the Lobby, if it has one. */
  let lobby = $derived(chat.rooms.info(LOBBY));
  let owner = $derived(lobby?.role === 'owner' ? null : (lobby?.owner ?? null));

  async function begin() {
    [phase, trouble] = ['beginning', ''];
    trouble = await startOver(chat);
    phase = null;
  }

  async function mend({ id, behaviour }: ReplicaStatus) {
    trouble = await tellReplica(chat, id, 'honest');
    if (trouble === '') {
      onmend?.(id, behaviour);
    }
  }
</script>

<div class="again" role="status">
  {#if phase === 'beginning'}
    <span class="t13 dim">The replicas begin again …</span>
  {:else if phase === 'asking'}
    <span class="t13">
      The demonstration begins again with an empty chat, for everybody here: all messages, rooms and names go. You stay <bdi>
        {escapeName(chat.name ?? '')}
      </bdi>.
    </span>
    <button class="btn small main" onclick={begin}>Start over</button>
    <button class="btn small" onclick={() => (phase = null)}>Not now</button>
  {:else}
    {#if trouble !== ''}<span class="t13">{escapeName(trouble)}.</span>{/if}
    {#each mendable as replica (replica.id)}<button class="btn small" onclick={() => mend(replica)}>
        Mend {within(cluster.nameOf(replica.id))}
      </button>{/each}
    {#if isLost && owner === null}
      <button class="btn small" onclick={() => (phase = 'asking')}>Start over</button>
    {:else if isLost}
      <span class="t13">
        Only a new beginning brings a lost vote back. <bdi>
          {escapeName(chat.people.nameOf(owner ?? '') || 'The owner of the Lobby')}
        </bdi> can start over.
      </span>
    {/if}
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
