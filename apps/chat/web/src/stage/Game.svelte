<script lang="ts">
  import { DINNER } from '../lib/stage/film.ts';
  import { ENOUGH_TRIES, type Game, LIARS, outcomeOf, QUORUM, flipCard, TWO_LIARS, COMBINATIONS } from '../lib/stage/game.ts';
  import Arena from './Arena.svelte';
  import Ballot from './Ballot.svelte';
  import Frame from './Frame.svelte';
  import Caption from './Caption.svelte';

  let { title, game = $bindable(), onnext }: { title: string; game: Game; onnext: () => void } = $props();

  let outcome = $derived(outcomeOf(game));
  let tries = $derived(game.tried.length);
  let isSingleLiar = $derived(outcome.liars.length === 1);
  let [label, isMain, press] = $derived<[string, boolean, () => void]>(
    isSingleLiar
      ? ['Add a second liar', tries >= ENOUGH_TRIES, () => (game = TWO_LIARS)]
      : outcome.isSplit && !game.hasCompared
        ? ['Let them compare', true, () => (game = { ...game, hasCompared: true })]
        : ['Next scene', outcome.isSplit, onnext],
  );
</script>

<Frame {title} how="a game, not your chat">
  <Arena picture={outcome} answers={DINNER} onturn={(to) => (game = flipCard(game, to))} isCompared={game.hasCompared} />
  <ul class="tally" aria-label="Votes for each dinner">
    {#each outcome.tally as { answer, voters, result } (answer)}
      <li>
        <Ballot card={answer} word={DINNER[answer]} />
        {#each { length: Math.max(QUORUM, voters.length) }, at (at)}
          {const voter = $derived(voters[at] ?? '')}
          <i class={{ lie: Object.values(LIARS).includes(voter), none: voter === '' }}>{voter}</i>
        {/each}
        <b class={voters.length < QUORUM ? '' : outcome.isSplit ? 'split' : 'ok'}>{result}</b>
      </li>
    {/each}
  </ul>
  <div class="narrator"><div class="current"><Caption what={outcome.what} reason={outcome.reason} /></div></div>
  <div class="controls">
    <span class="tries">
      {#if isSingleLiar}
        {#each { length: COMBINATIONS }, way (way)}<i class={{ on: way < tries }}></i>{/each}
        <span>{tries} of {COMBINATIONS} <span class="desk">ways tried</span></span>
      {:else if game.hasCompared}
        Four machines tolerate one liar. Two liars require seven.
      {/if}
    </span>
    <button class={['btn', { main: isMain }]} onclick={press}>{label}</button>
  </div>
</Frame>
