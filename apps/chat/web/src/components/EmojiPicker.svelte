<script lang="ts">
  import { EMOJI, emojiIn, emojiName } from '../lib/text/emoji.ts';
  import { folded } from '../lib/text/search.ts';

  let { onpick }: { onpick: (symbol: string) => void } = $props();
  let wanted = $state('');
  /** Emoji typed into the search field. This lets the user pick emoji that are not in the list. */
  let typed = $derived(emojiIn(wanted).map((symbol) => ({ symbol, word: emojiName(symbol) })));
  let found = $derived(typed.length > 0 ? typed : EMOJI.filter(({ word }) => folded(word).includes(folded(wanted.trim()))));
</script>

<div class="grow">
  <input class="field" type="search" bind:value={wanted} aria-label="Find an emoji" placeholder="Find an emoji" data-first />
  <div class="emoji" role="group" aria-label="Emoji">
    {#each found as { symbol, word } (symbol)}
      <button type="button" aria-label={word} title={word} onclick={() => onpick(symbol)}>{symbol}</button>
    {:else}
      <span class="t13 dim">No emoji found. You can also type or paste any emoji.</span>
    {/each}
  </div>
</div>
