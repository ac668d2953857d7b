<script lang="ts">
  import { titleOf } from '../lib/chat/titles.ts';
  import { page } from '../state/page.svelte.ts';
  import { view } from '../state/view.svelte.ts';
  import Dialog from './Dialog.svelte';

  /** Somebody who has a name opened an invitation link: others will see that they came. */
  let { arrival } = page;
  let inviter = $derived(page.chat?.people.shown(arrival.inviter) ?? '');
  let isBusy = $state(false);

  function join() {
    isBusy = true;
    void page.join();
  }

  function decline() {
    arrival.end();
    page.follow();
  }
</script>

<Dialog title="Join {arrival.room === '' ? 'the room' : titleOf({ name: arrival.room, direct: null })}?" onclose={decline}>
  <p>
    {#if inviter === ''}You are invited.{:else}<bdi>{inviter}</bdi> invites you.{/if} Everybody there will see that you joined.
  </p>
  <div class="ends">
    <button class="btn" onclick={() => view.dismiss()}>Not now</button>
    <button class="btn main" disabled={isBusy} data-first onclick={join}>Join</button>
  </div>
</Dialog>
