<script lang="ts">
  import Dialog from '../components/Dialog.svelte';
  import Icon from '../components/Icon.svelte';
  import { judge, sentenceOf, tellingVotes } from '../lib/stage/card.ts';
  import { otherClaim } from '../lib/stage/narrator.ts';
  import type { Heard } from '../lib/stage/record.ts';
  import type { Story } from '../lib/stage/story.ts';
  import { getChat } from '../state/context.ts';
  import { signatureOf } from '../state/votes.ts';
  import Shape from './Shape.svelte';

  const chat = getChat();

  /** What one replica told another: the message, its signature, and the rule that it keeps. */
  type Props = {
    story: Story;
    votes: readonly Heard[];
    to: number;
    line: { text: string; room: string; index: number } | null;
    isHere: boolean;
    onclose: () => void;
  };
  let { story, votes, to, line, isHere, onclose }: Props = $props();
  let telling = $derived(tellingVotes(votes));
  let by = $derived(votes[0]?.by ?? 0);
  let claim = $derived(line === null ? 'a line of the chat' : `“${line.text}”`);
  // A broken rule is what matters; each of the votes shows it.
  let judged = $derived(telling.map((vote) => judge(vote, story)).sort((a, b) => Number(a.isKept) - Number(b.isKept))[0]);
  let signature = $derived(isHere && telling[0] !== undefined ? signatureOf(chat, telling[0], line) : null);
</script>

<Dialog title={by === to ? `Replica ${by}’s own vote` : `What replica ${by} told replica ${to}`} {onclose}>
  <ul>
    {#each telling as vote (vote.id)}
      {@const isLine = vote.word !== 'SUSPECT' && story.isLine(vote)}
      <li class="bubble">
        <span class={{ ok: isLine, bad: !isLine && vote.word !== 'SUSPECT' }}>
          <Shape shape={vote.word === 'SUSPECT' ? 'leader' : isLine ? 'line' : 'other'} />
        </span>
        {sentenceOf(vote, isLine ? claim : otherClaim(story), story)}
      </li>
    {/each}
  </ul>
  <div>
    <h3 class="t13">The signature</h3>
    {#if signature === null}
      <p>This was recorded in the simulator, so there is nothing to check. Votes of your own replicas are checked here.</p>
    {:else}
      {#await signature}
        <p>It is being checked.</p>
      {:then { isChecked, words }}
        <p data-checked={isChecked}>
          {#if isChecked}<span class="ok"><Icon name="check" small /></span>{/if}{words}
        </p>
      {:catch}
        <p>It cannot be checked now.</p>
      {/await}
    {/if}
  </div>
  {#if judged !== undefined}
    <div>
      <h3 class="t13">The rule</h3>
      <p>{judged.rule} <b class={judged.isKept ? 'ok' : 'bad'}>{judged.how}</b></p>
    </div>
  {/if}
  <details>
    <summary><Icon name="next" small />Details</summary>
    <dl>
      {#each votes as vote (vote)}<dt>{vote.word}</dt>
        <dd><code>view {vote.view}{vote.place < 0 ? '' : `, block ${vote.place}, ${vote.id}`}</code></dd>{/each}
    </dl>
  </details>
</Dialog>

<style>
  ul {
    display: grid;
    gap: var(--s2);
    justify-items: start;
  }
  li span {
    display: inline-block;
    margin-inline-end: var(--s1);
  }
  p span {
    display: inline-block;
    vertical-align: -3px;
    margin-inline-end: var(--s1);
  }
</style>
