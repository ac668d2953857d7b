<script lang="ts">
  import type { Poll } from '../../lib/chat/content.ts';
  import type { Standing } from '../../lib/polls/tally.ts';
  import { plural } from '../../lib/text/english.ts';
  import { getChat } from '../../state/context.ts';
  import Icon from '../Icon.svelte';

  const chat = getChat();

  /** A poll's question, and a button for each choice. */
  type Props = {
    poll: Poll;
    /** Each choice's voters, or `null` while they are unknown. */
    standings: readonly Standing[] | null;
    chosen?: number | null;
    /** True if `chosen` is not confirmed yet. */
    isPending?: boolean;
    isDisabled?: boolean;
    isStop?: boolean;
    onchoose: (choice: number) => void;
  };
  let { poll, standings, chosen = null, isPending = false, isDisabled = false, isStop = true, onchoose }: Props = $props();
  const MAX_NAMED = 5;
  const id = $props.id();
  const countOf = (standing?: Standing) => (standing?.placed.length ?? 0) + (standing?.waiting.length ?? 0);
  let total = $derived(standings?.reduce((sum, standing) => sum + countOf(standing), 0) ?? 0);

  /** Returns the text before the names of a choice's voters. */
  function describeChoice(places: number, standing?: Standing): string {
    const taken = standing?.placed.length ?? 0;
    if (places > 0) {
      return taken === 0 ? plural(places, 'place') : `${taken} of ${plural(places, 'place')}: `;
    }
    return standing !== undefined && taken === 0 ? 'No votes' : '';
  }
</script>

<p class="text question" dir="auto" {id}>{poll.question}</p>
<div class="choices" role="group" aria-labelledby={id}>
  {#each poll.choices as { label, places }, at (at)}
    {const standing = $derived(standings?.[at])}
    {const named = $derived(standing?.placed.slice(0, MAX_NAMED) ?? [])}
    <button aria-pressed={at === chosen} aria-disabled={isDisabled} tabindex={isStop ? 0 : -1} onclick={() => onchoose(at)}>
      <span class="tick">
        {#if at === chosen}<Icon name={isPending ? 'clock' : 'check'} small />{/if}
      </span>
      <span class="text label" dir="auto">{label}</span>
      <b class="tally">
        {#if standing !== undefined}{countOf(standing)}<span class="sr">
            &nbsp;{countOf(standing) === 1 ? 'vote' : 'votes'}
          </span>{/if}
      </b>
      <span class="share"><span style:width="{(100 * countOf(standing)) / Math.max(1, total)}%"></span></span>
      <span class="voters">
        <span class="cut grow">
          {describeChoice(places, standing)}{#each named as { key, author }, position (key)}
            {position === 0 ? '' : ', '}<bdi>{key === chat.me ? 'You' : chat.people.shown(key, author)}</bdi>
          {/each}{(standing?.placed.length ?? 0) > MAX_NAMED ? ', …' : ''}
        </span>
        {#if standing?.waiting.length}<span>{standing.waiting.length} waiting</span>{/if}
      </span>
    </button>
  {/each}
</div>
