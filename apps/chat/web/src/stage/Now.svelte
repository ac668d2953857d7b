<script lang="ts">
  import Icon from '../components/Icon.svelte';
  import { isLiar } from '../lib/stage/account.ts';
  import { machineStatus, type Action, type ClusterFacts, type Notice } from '../lib/stage/live-view.ts';
  import { capital } from '../lib/text/english.ts';
  import Heading from './Heading.svelte';
  import Scenes from './Scenes.svelte';
  import Caption from './Caption.svelte';

  /** The live view of the replicas. It has a plain background and no frame. */
  type Props = {
    facts: ClusterFacts;
    notices: readonly Notice[];
    /** The ID of the replica whose menu is open. */
    menu: number | null;
    onact: (action: Action) => void;
    onscene: (scene: number) => void;
  };
  let { facts, notices, menu = $bindable(), onact, onscene }: Props = $props();
</script>

{#if facts.machines.length > 0}
  <p class="now-line bare">
    <b class="live">Live</b><span class="dim">{capital(facts.machines.length)} machines run this chat, all on one computer.</span>
  </p>
{/if}
<div class="present">
  {#each facts.machines as machine (machine.id)}
    {const { id, state, leads } = $derived(machine)}
    <button
      class={['machine', { lies: isLiar(machine), away: state === 'away' || state === 'voteless' }]}
      aria-haspopup="menu"
      aria-expanded={menu === id}
      onclick={() => (menu = menu === id ? null : id)}
    >
      <Heading
        name="Machine {id}"
        role={isLiar(machine) ? 'liar' : state === 'away' ? 'offline' : leads ? 'leader' : ''}
        isLiar={isLiar(machine)}
      />
      <span class="remark">{machineStatus(machine, facts)}</span>
      <Icon name="more" small />
    </button>
  {/each}
</div>
{#each notices as notice, at (at)}<div class="notice">
    <Caption what={notice.what} reason={notice.reason} />
    {#each notice.actions as action (action.label)}
      <button class="btn small" onclick={() => onact(action)}>
        {#if action.kind !== 'write'}<Icon name="play" small />{/if}{action.label}
      </button>
    {/each}
  </div>{/each}
<div>
  <div class="question">
    <h3>How can four machines outvote a liar?</h3>
    <button class="btn small main" onclick={() => onscene(0)}>Begin</button>
  </div>
  <Scenes onopen={onscene} />
</div>
