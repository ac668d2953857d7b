<script lang="ts">
  import { baseUrl } from 'outvote-client/browser';
  import { field, type Json, toHex } from 'outvote-client/encoding';
  import { committeeIn, NO_REPLICA_ID } from 'outvote-client/verify';
  import { midSentence, namesOf, SERVING_MACHINE } from '../../lib/committee/machine-names.ts';
  import { confirmed, storedProfiles } from '../../lib/committee/profiles.ts';

  /** Shown if no replica responds at startup. `description` is the one from the last visit. */
  let { description, onretry }: { description: Json; onretry: () => void } = $props();
  let isOnline = $state(navigator.onLine);

  let name = $derived.by(() => {
    const committee = committeeIn(description);
    const signed = confirmed(description, committee, storedProfiles(toHex(committee.cluster)), baseUrl());
    const me = Number(field(signed, 'me'));
    return me === NO_REPLICA_ID ? SERVING_MACHINE : namesOf(signed, committee.demo, () => null)(me);
  });
</script>

<svelte:window bind:online={isOnline} />

<main class="alone">
  {#if isOnline}
    <h1>No connection to {midSentence(name)}</h1>
    <p>
      It serves the chat at {location.host}, and this browser cannot reach another machine. Check your internet connection. If
      other websites work, tell the machine’s owner.
    </p>
  {:else}
    <h1>You are offline</h1>
  {/if}
  <p>Your account and your unsent messages are safe. The chat opens as soon as a machine responds.</p>
  <button class="btn main" onclick={onretry}>Try again</button>
</main>
