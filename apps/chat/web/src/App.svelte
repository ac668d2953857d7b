<script lang="ts">
  import ChatPage from './components/ChatPage.svelte';
  import { escapeName } from './lib/text/escape.ts';
  import { isInstalled } from './lib/browser/home-screen.ts';
  import { storeApp } from './lib/browser/service-worker.ts';
  import { lazy } from './state/lazy.svelte.ts';
  import { Startup } from './state/startup.svelte.ts';
  import { view } from './state/view.svelte.ts';

  const startup = new Startup();
  let { phase } = $derived(startup);

  void startup.start();
  lazy.loadWhenIdle();
  // A browser that refused persistent storage at registration may grant it to an installed app.
  if (isInstalled()) {
    void navigator.storage?.persist().catch(() => false);
  }

  // Store the web app after it has loaded, and check for updates whenever the user returns to it.
  let visibility = $state<DocumentVisibilityState>('visible');
  $effect(() => {
    if (phase.kind === 'ready' && visibility === 'visible') {
      void storeApp().then((hasUpdate) => (view.hasUpdate ||= hasUpdate));
    }
  });
</script>

<svelte:document bind:visibilityState={visibility} />

{#if phase.kind === 'starting'}
  <main class="alone" aria-busy="true"><span class="sr">Connecting …</span></main>
{:else if phase.kind === 'unreachable' && lazy.parts !== null}
  <lazy.parts.ServerDown description={phase.description} onretry={() => startup.start()} />
{:else if phase.kind === 'failed' || phase.kind === 'unreachable'}
  {const reason = $derived(phase.kind === 'failed' ? phase.reason : `${location.host} is not responding`)}
  <main class="alone">
    <h1>The chat could not be loaded</h1>
    <p>Try again, or open the chat at another machine’s address. Reason: {escapeName(reason)}.</p>
    <button class="btn main" onclick={() => startup.start()}>Try again</button>
  </main>
{:else if phase.kind === 'waiting'}
  {#if lazy.parts !== null}<lazy.parts.Waiting description={phase.description} committee={phase.committee} />{/if}
{:else if phase.kind === 'alarm'}
  {const { change, cluster } = $derived(phase)}
  {#if lazy.parts !== null}<lazy.parts.ChangedMachines {change} {cluster} onaccept={() => startup.acceptChange(cluster)} />{/if}
{:else}
  {#key phase.chat}<ChatPage ready={phase.chat} />{/key}
{/if}
