<script lang="ts">
  /**
   * Draws a vote: outlined in the first round, filled and ticked in the second. `from` labels the
   * voter, with a "#" because a bare number before the word would read as a count.
   */
  type Props = { card: string; word: string; from?: number; kind?: string };
  let { card, word, from, kind = '' }: Props = $props();
</script>

<span class="ballot {kind}" data-card={card}>
  {#if from !== undefined}<small>#{from}</small>{/if}{word}{#if card === 'A' || card === 'B'}
    <svg viewBox="0 0 10 10" aria-hidden="true"><path d="m1.5 5.5 2.5 2.5 4.5-6" /></svg>
  {/if}
</span>
