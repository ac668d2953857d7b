<script lang="ts">
  import { type Answers, type Picture, spokenSeats, verdict, wordOn } from '../lib/stage/film.ts';
  import Ballot from './Ballot.svelte';
  import Heading from './Heading.svelte';

  /**
   * Draws a replica, with either a note or a slot ("seat") for the vote received from each replica.
   */
  type Props = {
    id: number;
    picture: Picture;
    answers: Answers;
    /**
     * Returns the content of a slot while its vote is still in transit, and the vote's arrival
     * time.
     */
    waiting: (from: number) => { card: string; untilMs: number } | undefined;
  };
  let { id, picture, answers, waiting }: Props = $props();

  /** Matches the phrases that notes use for the two conflicting proposals. */
  const NAMED = /(at [79]|\w+ line|another one|something else)/;

  let { liars, silent, leader, cut } = $derived(picture);
  let seats = $derived(picture.seats[id] ?? '');
  let isLiar = $derived(liars.includes(id));
  let role = $derived(
    picture.roles?.[id] ??
      (silent.includes(id) ? 'silent' : id === cut ? 'cut off' : id === leader ? 'leads' : isLiar ? 'lies' : ''),
  );
  let note = $derived(picture.notes?.[id] ?? 'No word from it.');
  let said = $derived(verdict(picture, id, answers));
  /** Splits the vote count from the rest of the verdict, because phones omit the count. */
  let [, count, rest] = $derived(/^(.*: (?=keeps|learns))?(.*)/.exec(said) ?? []);

  const word = (card: string, from: number) =>
    card === '-' ? (liars.includes(from) ? 'lies' : 'silent') : wordOn(card, answers);
</script>

<div
  class={['machine', { lies: isLiar, away: silent.includes(id) || id === cut }]}
  role="group"
  aria-label="Machine {id}{role === '' ? '' : `, ${role}`}"
>
  <Heading {id} {role} {isLiar} />
  {#if seats === ''}
    <span class="remark">
      {#each note.split(NAMED) as part, at (at)}{#if at % 2 === 1}<b class={{ ok: /7|line/.test(part) }}>
            {part}
          </b>{:else}{part}{/if}{/each}
    </span>
  {:else}
    <span class="seats" aria-hidden="true">
      {#each seats as card, from (from)}
        {@const before = waiting(from)}
        {@const isStruck = picture.isStruck === true && liars.includes(from)}
        <span class={{ awaited: before }} style:--landing="{before?.untilMs ?? 0}ms">
          <Ballot {card} {from} word={word(card, from)} kind={isStruck ? 'struck' : ''} />
          {#if before}<Ballot card={before.card} {from} word={word(before.card, from)} kind="before" />{/if}
        </span>
      {/each}
    </span>
    <span class={['verdict', { ok: said.includes('keeps'), open: /^(\d+ of|listens)/.test(said) }]}>
      <span class="desk">{count}</span>{rest}
    </span>
    <span class="sr">{spokenSeats(seats, answers)}</span>
  {/if}
</div>
