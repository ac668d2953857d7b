<script lang="ts" module>
  import type { Documents } from '../lib/stage/documents.ts';

  /** Filled in by `vite.config.ts`. */
  declare const STAGE_DOCUMENTS: Documents;
</script>

<script lang="ts">
  import Icon from '../components/Icon.svelte';
  import { copy } from '../lib/copy.ts';
  import type { Bar } from '../lib/stage/documents.ts';

  const { manual, program, excerpt, writes, latency } = STAGE_DOCUMENTS;
  const NEEDS = [
    ['One machine may lie, or be taken over', 'Yes: four machines'],
    ['Friends run them, and you trust each one', 'Three machines, in the “federated” mode'],
    ['All are yours, and you need a store', 'No: take etcd, or a database with a copy'],
  ];
  let copied = $state<boolean | null>(null);
</script>

{#snippet sign(title: string, about: string)}
  <summary><span class="grow">{title}<small>{about}</small></span><Icon name="next" /></summary>
{/snippet}
{#snippet onward(words: string, page: string)}
  <a class="link" href="{manual}/{page}" target="_blank" rel="noreferrer" title="docs/{page}">{words}</a>
{/snippet}
{#snippet bars(title: string, all: Bar[])}
  <b>{title}</b>
  <ul class="bars">
    {#each all as { name, isOurs, figure, percent } (name)}
      <li class={{ ours: isOurs }}><span style:--part="{percent}%">{name}</span><b>{figure}</b></li>
    {/each}
  </ul>
{/snippet}

<div>
  <h3>Where now?</h3>
  <p class="dim">You know how it works. Three doors lead on.</p>
</div>
<details class="door" name="door">
  {@render sign('Build on it', 'Your own application, on four machines')}
  <div>
    <p>You write two functions: what changes, and what is answered. The votes come along.</p>
    <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
    <pre tabindex="0" role="group" aria-label="Code">{copied === false ? program : excerpt}</pre>
    <p>
      <button class="btn small main" onclick={async () => (copied = await copy(program))}>
        <Icon name="copy" small />{copied === null ? 'Copy the whole program' : copied ? 'Copied' : 'Mark it above, and copy it'}
      </button>
      {@render onward('Read on', 'your-application.md')}
    </p>
  </div>
</details>
<details class="door" name="door">
  {@render sign('See what it costs', 'Next to etcd, a well-known store')}
  <div>
    {@render bars('Writes a second, when all are busy', writes)}
    {@render bars('How long one write takes, all on one computer', latency)}
    <p>Whether four beat etcd depends on the load.</p>
    <p>{@render onward('How this was measured', 'performance.md')}</p>
  </div>
</details>
<details class="door" name="door">
  {@render sign('Do I need this?', 'Perhaps not')}
  <div>
    <ul class="needs">
      {#each NEEDS as [when, take] (when)}<li><span>{when}</span><b>{take}</b></li>{/each}
    </ul>
    <p>{@render onward('What each of them survives', 'trust.md')}</p>
  </div>
</details>
<p class="other-names">
  Others call this <b>consensus</b>, and with liars <b>Byzantine fault tolerance</b>. The rules here are those of <b>PBFT</b>.
  Among machines that trust each other, the best known are <b>Raft</b> and <b>Paxos</b>.
</p>
