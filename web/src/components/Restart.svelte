<script lang="ts">
  import { escapeName } from '../lib/escape.ts';
  import { getChat } from '../state/context.ts';
  import { demo } from '../state/demo.svelte.ts';
  import { keepChat } from '../state/traitor.ts';

  /** Everybody sees that the demonstration is about to start over, and anybody can stop that. */
  const chat = getChat();
  let trouble = $state('');
</script>

{#if demo.restart !== null && demo.restart.inS > 0}
  <!-- Readers would speak each second anew. -->
  <span>
    <b>
      <bdi>{escapeName(demo.restart.by) || 'Somebody'}</bdi> starts over<span aria-hidden="true">
        &nbsp;in {demo.restart.inS} s
      </span>.
    </b>
    {trouble === '' ? 'All lines and rooms go, for everybody.' : `${escapeName(trouble)}.`}
  </span>
  <button class="link" onclick={async () => (trouble = await keepChat(chat))}>Keep them</button>
{:else}
  The machines begin again …
{/if}

<style>
  b {
    color: var(--ink);
  }
</style>
