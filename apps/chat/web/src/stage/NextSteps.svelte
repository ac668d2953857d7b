<script lang="ts">
  import Icon from '../components/Icon.svelte';
  import { copy } from '../lib/browser/copy.ts';
  import { type Bar, type Documents, DOCUMENTS_PATH } from '../lib/stage/documents.ts';

  const documents = fetch(DOCUMENTS_PATH).then((response) =>
    response.ok ? (response.json() as Promise<Documents>) : Promise.reject(new Error(response.statusText)),
  );
  const NEEDS = [
    ['A machine might lie or be hacked', 'Yes: run four machines'],
    ['Friends run the machines, and you trust them all', 'Run three in crash-tolerant mode'],
    ['You own every machine and only need storage', 'No: use etcd or a replicated database'],
  ];
  let copied = $state<boolean | null>(null);
</script>

{#snippet sign(title: string, about: string)}
  <summary><span class="grow">{title}<small>{about}</small></span><Icon name="next" /></summary>
{/snippet}
{#snippet onward(text: string, page: string)}
  <a class="link" href="manual/{page}.html" target="_blank">{text}</a>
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
  <h3>Next steps</h3>
  <p class="dim">You have seen how four machines outvote a liar.</p>
</div>
<details class="door" name="door">
  {@render sign('Build on it', 'Outvote is a library for Rust')}
  <div>
    <p>
      You write one function that applies a command and one that answers a query, and Outvote handles the voting. To try this
      example, run <code>cargo run --release --example notes</code> in Outvote’s source directory.
    </p>
    {#await documents then { program, excerpt }}
      <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
      <pre tabindex="0" role="group" aria-label="Code">{copied === false ? program : excerpt}</pre>
      <p>
        <button class="btn small main" onclick={async () => (copied = await copy(program))}>
          <Icon name="copy" small />{copied === null
            ? 'Copy the whole program'
            : copied
              ? 'Copied'
              : 'Select the code above and copy it'}
        </button>
        {@render onward('Read the tutorial', 'tutorial')}
      </p>
    {:catch}
      <p>The example could not be loaded. Check that the demo is still running.</p>
    {/await}
  </div>
</details>
<details class="door" name="door">
  {@render sign('See what it costs', 'Compared with etcd, a popular key-value store')}
  <div>
    {#await documents then { writes, latency }}
      {@render bars('Writes per second under full load', writes)}
      {@render bars('Time for one write, with all replicas on one computer', latency)}
    {:catch}
      <p>The figures could not be loaded. Check that the demo is still running.</p>
    {/await}
    <p>Which system is faster depends on the load.</p>
    <p>{@render onward('How this was measured', 'performance')}</p>
  </div>
</details>
<details class="door" name="door">
  {@render sign('Do I need this?', 'Perhaps not')}
  <div>
    <ul class="needs">
      {#each NEEDS as [when, take] (when)}<li><span>{when}</span><b>{take}</b></li>{/each}
    </ul>
    <p>{@render onward('Compare the guarantees', 'bft')}</p>
  </div>
</details>
<p class="other-names">
  Agreement between machines is called <b>consensus</b>, and surviving liars is <b>Byzantine fault tolerance</b>. Outvote is based
  on Practical Byzantine Fault Tolerance (<b>PBFT</b>), which calls the two rounds <b>prepare</b> and <b>commit</b>. <b>Raft</b>
  and <b>Paxos</b> survive only crashes.
</p>
