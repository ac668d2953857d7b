<script lang="ts">
  import { MediaQuery } from 'svelte/reactivity';
  import Alarm from './components/Alarm.svelte';
  import Conversation from './components/Conversation.svelte';
  import Details from './components/Details.svelte';
  import Dialogs from './components/Dialogs.svelte';
  import Rooms from './components/Rooms.svelte';
  import Welcome from './components/Welcome.svelte';
  import { toHex } from './lib/bytes.ts';
  import type { RoomInfo } from './lib/chat/rooms.ts';
  import { escapeName } from './lib/escape.ts';
  import { loadStage } from './stage/panel.ts';
  import { notices } from './state/notices.svelte.ts';
  import { page } from './state/page.svelte.ts';
  import { PHONE, view } from './state/view.svelte.ts';

  const phone = new MediaQuery(PHONE, false);
  let rooms = $derived(page.chat?.rooms ?? null);
  /** Rooms that are to tell of nothing are not counted. */
  const newsIn = (list: readonly RoomInfo[]) =>
    list.reduce((sum, room) => sum + (notices.level(room) === 'never' ? 0 : (rooms?.unread(room) ?? 0)), 0);
  let news = $derived(newsIn(rooms?.list ?? []));
  let newsElsewhere = $derived(newsIn(rooms?.list.filter(({ name }) => name !== rooms.current?.name) ?? []));
  let at = $derived(view.isAtList ? 'list' : view.panel === 'stage' ? 'sheet' : view.panel === 'details' ? 'details' : 'room');

  void page.start();

  // The first line is worth seeing slowly, too.
  $effect(() => {
    const { committee, replicas } = page.chat ?? {};
    if (page.hasStage && committee !== undefined && replicas !== undefined) {
      void import('./stage/recorder.svelte.ts').then(({ recording }) =>
        recording.begin(toHex(committee.cluster), committee.n, replicas.origins),
      );
    }
  });

  function keyed(event: KeyboardEvent) {
    if ((event.ctrlKey || event.metaKey) && event.key.toLowerCase() === 'k' && page.name !== null) {
      event.preventDefault();
      view.dialog = { kind: 'search' };
    }
  }
</script>

<svelte:head><title>{news > 0 ? `(${news}) ` : ''}Outvote</title></svelte:head>
<!-- What is kept changes when another tab has read on. -->
<svelte:window
  onhashchange={() => page.follow()}
  onpopstate={() => view.follow()}
  onstorage={() => rooms?.reading.take(rooms.list)}
  onkeydown={keyed}
/>

{#if page.phase.kind === 'starting'}
  <main class="alone" aria-busy="true"><span class="sr">The machines are asked.</span></main>
{:else if page.phase.kind === 'failed'}
  <main class="alone">
    <h1>This machine does not answer as it should</h1>
    <p>{escapeName(page.phase.why)}. The pages of the other machines may still work.</p>
    <button class="btn main" onclick={() => page.start()}>Try again</button>
  </main>
{:else if page.phase.kind === 'alarm'}
  <Alarm change={page.phase.change} cluster={page.phase.cluster} />
{:else if page.name === null || rooms === null}
  <Welcome />
{:else}
  <div class={['app', view.panel]} data-at={at}>
    <Rooms {rooms} isAlone={phone.current && view.isAtList} />
    {#if rooms.current !== null}
      <Conversation room={rooms.current} {newsElsewhere} />
      {#if view.panel === 'details'}
        {#key rooms.current}<Details room={rooms.current} isAlone={phone.current} />{/key}
      {:else if view.panel === 'stage' && page.hasStage}
        <div class="panel" role="complementary" aria-label="Stage">
          {#await loadStage() then { default: Stage }}<Stage scene={view.scene} onclose={() => view.close()} />{/await}
        </div>
      {/if}
    {:else}
      <main></main>
    {/if}
  </div>
  <Dialogs />
{/if}
