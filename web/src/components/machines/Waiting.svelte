<script lang="ts">
  import { changesIn, type OpenChange } from '../../lib/changes.ts';
  import { escapeName } from '../../lib/escape.ts';
  import { home } from '../../lib/home.ts';
  import { field, type Json } from '../../lib/json.ts';
  import { namesOf } from '../../lib/machine-names.ts';
  import { Replicas } from '../../lib/replicas.ts';
  import { capital } from '../../lib/words.ts';
  import Signs from '../devices/Signs.svelte';
  import Hello from '../Hello.svelte';
  import Yeses from './Yeses.svelte';

  /** The page of a machine that is no member yet. All of it is that machine's own word. */
  let { description, n }: { description: Json; n: number } = $props();
  const LOOK_MS = 1_000;
  const own = { id: 0, url: home() };
  let code = $derived(String(field(description, 'code') ?? ''));
  let nameOf = $derived(namesOf(description, false, () => null));
  let change = $state.raw<OpenChange | undefined>();
  let missing = $derived(change === undefined ? 0 : change.needed - change.approvedBy.length);

  async function look() {
    const status = await new Replicas([own]).getFrom(own, '/status', LOOK_MS).catch(() => null);
    if (field(status, 'standing') === 'member') {
      // The page of a member may ask the others.
      location.reload();
    } else if (status !== null) {
      change = changesIn(status).find(({ come }) => come.some((one) => one.code === code));
    }
  }

  $effect(() => {
    const timer = setInterval(() => void look(), LOOK_MS);
    void look();
    return () => clearInterval(timer);
  });
</script>

<Hello>
  <h1>This machine waits to be let in</h1>
  <p class="lead">Read this code out to those who run the chat’s machines.</p>
  <Signs signs={code} />
  {#if change === undefined}
    <small>None of them has proposed it yet: send one what <code>outvote init</code> printed. Leave it switched on.</small>
  {:else}
    {@const { approvedBy, needed, copiedPercent, waitsFor } = change}
    <Yeses
      {needed}
      words={Array.from({ length: n }, (_, id) => ({ name: nameOf(id), word: approvedBy.includes(id) ? 'yes' : 'not yet' }))}
    />
    <small role="status">
      It has copied {copiedPercent}% of the chat.
      {missing > 0
        ? `${capital(missing)} more yes, and it joins by itself.`
        : waitsFor === ''
          ? ''
          : `It waits: ${escapeName(waitsFor)}.`}
      Leave it switched on.
    </small>
  {/if}
</Hello>
