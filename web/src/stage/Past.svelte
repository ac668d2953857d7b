<script lang="ts">
  import { escapeName } from '../lib/escape.ts';
  import { summary } from '../lib/stage/narrator.ts';
  import type { Story } from '../lib/stage/story.ts';
  import { clock, dayName, dayOf } from '../lib/times.ts';

  /** What happened here, and what a dropped trace tells: one sentence each. */
  type Props = {
    history: readonly Story[];
    dropped: { name: string; stories: Story[] } | null;
    onshow: (story: Story, isHere: boolean) => void;
  };
  let { history, dropped, onshow }: Props = $props();
</script>

{#snippet list(title: string, stories: readonly Story[], isHere: boolean)}
  <h3>{title}</h3>
  <ul>
    {#each stories as story (story)}
      <li>
        {#if isHere}<time>{clock(story.atUs)}</time>{/if}
        <p>{summary(story)}</p>
        <button class="link" aria-label="See it: {summary(story)}" onclick={() => onshow(story, isHere)}>See it</button>
      </li>
    {/each}
  </ul>
{/snippet}
<div class="past">
  {#if dropped !== null}{@render list(escapeName(dropped.name), dropped.stories, false)}{/if}
  {#each [...new Set(history.map(({ atUs }) => dayOf(atUs)))] as day (day)}
    {@render list(
      dayName(day * 1_000),
      history.filter(({ atUs }) => dayOf(atUs) === day),
      true,
    )}
  {/each}
</div>

<style>
  h3 {
    font: var(--t13);
    font-weight: 600;
    margin-bottom: var(--s1);
  }
  ul + h3 {
    margin-top: 12px;
  }
  li {
    display: flex;
    gap: var(--s3);
    padding: 4px 0;
    font: var(--t13);
    align-items: baseline;
  }
  time {
    color: var(--dim);
    flex: none;
  }
  p {
    flex: 1;
  }
  .link {
    flex: none;
  }
  @media (max-width: 719px) {
    .past {
      display: none;
    }
  }
</style>
