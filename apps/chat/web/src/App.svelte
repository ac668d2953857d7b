<script lang="ts">
  import ChatPage from './components/ChatPage.svelte';
  import { escapeName } from './lib/escape.ts';
  import { later } from './state/later.svelte.ts';
  import { Startup } from './state/startup.svelte.ts';

  const startup = new Startup();
  let { phase } = $derived(startup);

  void startup.start();
  later.loadWhenIdle();
</script>

{#if phase.kind === 'starting'}
  <main class="alone" aria-busy="true"><span class="sr">The machines are asked.</span></main>
{:else if phase.kind === 'failed'}
  <main class="alone">
    <h1>This machine does not answer as it should</h1>
    <p>{escapeName(phase.why)}. The pages of the other machines may still work.</p>
    <button class="btn main" onclick={() => startup.start()}>Try again</button>
  </main>
{:else if phase.kind === 'waiting'}
  {#if later.parts !== null}<later.parts.Waiting description={phase.description} committee={phase.committee} />{/if}
{:else if phase.kind === 'alarm'}
  {@const { change, cluster } = phase}
  {#if later.parts !== null}<later.parts.Alarm {change} onaccept={() => startup.acceptChange(cluster)} />{/if}
{:else}
  {#key phase.chat}<ChatPage ready={phase.chat} />{/key}
{/if}
