<script lang="ts">
  import type { PendingChange } from '../../lib/committee/pending-changes.ts';
  import { escapeName } from '../../lib/text/escape.ts';
  import { describeFaultTolerance } from '../../lib/status/guarantees.ts';
  import { sizes } from 'outvote-client/verify';
  import { getChat } from '../../state/context.ts';
  import { ownerName } from '../../state/machines.ts';
  import CodeDisplay from '../devices/CodeDisplay.svelte';
  import Icon from '../Icon.svelte';
  import Approvals from './Approvals.svelte';

  const chat = getChat();

  /**
   * Summarizes a membership change: the replicas that leave and join, the codes to compare, and the
   * approvals so far.
   */
  let { change }: { change: Pick<PendingChange, 'mode' | 'leave' | 'come' | 'approvedBy'> } = $props();
  const { cluster, committee } = chat;
  let now = $derived(
    committee.members.map((_, id) => ({ name: ownerName(chat, id), kind: change.leave.includes(id) ? 'gone' : '' })),
  );
  let then = $derived([
    ...now.filter(({ kind }) => kind === ''),
    ...change.come.map(({ name }) => ({ name: escapeName(name) || 'New', kind: 'come' })),
  ]);
  let { mode } = $derived(change);

  function wordOf(id: number): string {
    const open = id === cluster.me ? 'your turn' : cluster.sides[id] === 'away' && !cluster.isCutOff ? 'offline' : 'not yet';
    return change.approvedBy.includes(id) ? 'yes' : open;
  }
</script>

{#snippet machines(when: string, all: typeof now)}
  <figure>
    <figcaption>{when}</figcaption>
    <ul>
      {#each all as { name, kind }, at (at)}<li class={kind}><span class="cut">{name}</span></li>{/each}
    </ul>
  </figure>
{/snippet}

<div class="swap">{@render machines('Now', now)}<Icon name="next" />{@render machines('Afterwards', then)}</div>
{#if mode !== committee.mode || then.length !== committee.n}
  <p>
    Now: {describeFaultTolerance(committee)}<br />Afterwards: {describeFaultTolerance({
      mode,
      n: then.length,
      ...sizes(mode, then.length),
    })}
  </p>
{/if}
{#each change.come as { name, code }, at (at)}
  <p>Ask {escapeName(name) || 'its owner'}: does the new machine show this code?</p>
  <CodeDisplay signs={code} />
{/each}
<Approvals needed={committee.quorum} statuses={now.map(({ name }, id) => ({ name, word: wordOf(id) }))} />
