<script lang="ts">
  import type { MessageItem } from '../lib/chat/timeline.ts';
  import { plural } from '../lib/words.ts';
  import { report } from '../state/actions.ts';
  import { getChat } from '../state/context.ts';
  import type { Room } from '../state/room.svelte.ts';

  const chat = getChat();

  let { room, item }: { room: Room; item: MessageItem } = $props();
  let why = $state('');
  let phase = $state<'asking' | 'sending' | 'done' | 'failed'>('asking');
  let told = $state(0);
  let field = $state<HTMLInputElement | null>(null);

  $effect(() => field?.focus());

  async function send(event: SubmitEvent) {
    event.preventDefault();
    phase = 'sending';
    told = await report(chat, room, item, why);
    phase = told > 0 ? 'done' : 'failed';
  }
</script>

{#if phase === 'done'}
  <span class="grow" role="status">Reported. {plural(told, 'moderator has', 'moderators have')} the message and your words.</span>
{:else}
  <form class="grow report" onsubmit={send}>
    <label class="name" for="why">What is wrong with it?</label>
    <div class="linkbox">
      <input class="field" id="why" bind:this={field} bind:value={why} maxlength="500" autocomplete="off" />
      <button class="btn" disabled={phase === 'sending'}>Report</button>
    </div>
    <p class="t13 dim" role="status">
      {phase === 'failed'
        ? 'That did not work. Try again in a moment.'
        : 'The moderators see the message, your words and your name.'}
    </p>
  </form>
{/if}

<style>
  .report {
    display: grid;
    gap: var(--s1);
  }
</style>
