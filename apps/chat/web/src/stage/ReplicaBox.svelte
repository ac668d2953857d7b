<script lang="ts">
  import { replicaName } from '../lib/committee/machine-names.ts';
  import { type Labels, type Picture, describeVotes, verdict, wordOn } from '../lib/stage/film.ts';
  import Ballot from './Ballot.svelte';
  import Heading from './Heading.svelte';

  /**
   * Draws a replica, with either a note or a slot for the vote received from each replica.
   */
  type Props = {
    id: number;
    picture: Picture;
    answers: Labels;
    /**
     * Returns the content of a slot while its vote is still in transit, and the vote's arrival
     * time.
     */
    waiting: (from: number) => { card: string; untilMs: number } | undefined;
  };
  let { id, picture, answers, waiting }: Props = $props();

  /** Matches the phrases that notes use for the two conflicting proposals. */
  const NAMED = /(pizza|sushi|an invented message|\w+ message|another version|something else)/;

  let { liars, silent, leader, cut } = $derived(picture);
  let ballots = $derived(picture.ballots[id] ?? '');
  let isLiar = $derived(liars.includes(id));
  let role = $derived(
    picture.roles?.[id] ?? (silent.includes(id) || id === cut ? 'offline' : id === leader ? 'leader' : isLiar ? 'liar' : ''),
  );
  let note = $derived(picture.notes?.[id] ?? 'Not responding.');
  let status = $derived(verdict(picture, id, answers));
  let name = $derived(replicaName(id));
  let decision = $derived(/^(Decide|Commits)/.test(status) ? (picture.isSplit === true ? 'split' : 'ok') : '');

  const word = (card: string, from: number) =>
    card === '-' ? (liars.includes(from) ? 'liar' : 'offline') : wordOn(card, answers);
</script>

<div
  class={['machine', { lies: isLiar, away: silent.includes(id) || id === cut }]}
  role="group"
  aria-label="{name}{role === '' ? '' : `, ${role}`}"
>
  <Heading {name} {role} {isLiar} />
  {#if ballots === ''}
    <span class="remark">
      {#each note.split(NAMED) as part, at (at)}{#if at % 2 === 1}<b class={{ ok: /pizza|(your|the) message/.test(part) }}>
            {part}
          </b>{:else}{part}{/if}{/each}
    </span>
  {:else}
    <span class="ballots" aria-hidden="true">
      {#each ballots as card, from (from)}
        {const before = $derived(waiting(from))}
        {const isCrossedOut = $derived(picture.isCrossedOut === true && liars.includes(from))}
        <span class={{ awaited: before }} style:--landing="{before?.untilMs ?? 0}ms">
          <Ballot {card} {from} word={word(card, from)} kind={isCrossedOut ? 'struck' : ''} />
          {#if before}<Ballot card={before.card} {from} word={word(before.card, from)} kind="before" />{/if}
        </span>
      {/each}
    </span>
    <span class={['verdict', decision, { open: /^(\d+ of|Waits)/.test(status) }]}>{status}</span>
    <span class="sr">{describeVotes(ballots, answers)}</span>
  {/if}
</div>
