<script lang="ts">
  import Dialog from '../components/Dialog.svelte';
  import Icon from '../components/Icon.svelte';
  import { replicaName } from '../lib/committee/machine-names.ts';
  import { DINNER, duration, readingMs, type Step, recipientsOf, wordOn } from '../lib/stage/film.ts';
  import type { Player, Playback } from '../lib/stage/player.ts';
  import { list } from '../lib/text/english.ts';
  import { getChat } from '../state/context.ts';
  import { view } from '../state/view.svelte.ts';
  import Arena from './Arena.svelte';
  import Ballot from './Ballot.svelte';
  import Frame from './Frame.svelte';
  import Groups from './Groups.svelte';
  import Caption from './Caption.svelte';

  /** Shows one step of a replay (a "film"), with the playback controls. */
  type Props = { screening: Playback; player: Player; title: string; onward: string };
  let { screening, player, title, onward }: Props = $props();

  const chat = getChat();
  let { film, at, isPlaying, isFlying } = $derived(screening);
  let { answers, steps } = $derived(film);
  let step = $derived(steps[at] as Step);
  let isLast = $derived(at === steps.length - 1);
  /** The step whose two conflicting signatures are being displayed. */
  let signed = $state.raw<Step | null>(null);

  /**
   * Returns the order of leaders: the old leader, the new leader, and their successors, until the
   * rotation returns to the first eligible replica.
   */
  function orderOf({ leader, liars, ballots: { length } }: Step): number[] {
    return Array.from({ length: length + 1 + liars.length }, (_, turn) => (leader + length - 1 + turn) % length);
  }

  /**
   * Shows the conflicting signatures. For a lie in this chat, it shows the real evidence, which the
   * user can save.
   */
  function showSignatures() {
    player.goTo(at);
    const evidence = chat.cluster.evidence.find(({ check }) => check?.kind === 'proven' && check.accused === step.liars[0]);
    if (film.here !== undefined && evidence !== undefined) {
      view.dialog = { kind: 'evidence', id: evidence.reported.id };
    } else {
      signed = step;
    }
  }

  function showProof() {
    const { room = '', index = 0 } = film.here?.line ?? {};
    view.dialog = { kind: 'proof', room, index };
  }
</script>

<Frame {title} how={film.how}>
  <div class="subject">
    {#if answers === DINNER}
      <span class="grow">Which suggestion came first?</span>
      <Ballot card="a" word={answers.a} /><Ballot card="b" word={answers.b} />
    {:else}
      {#if steps.some(({ ballots }) => /a/i.test(ballots.join()))}<Ballot card="a" word={answers.a} />{/if}
      <bdi class="cut">{film.subject}</bdi>
    {/if}
  </div>
  {#if step.overlap !== undefined}<Groups picture={step} overlap={step.overlap} />{:else}
    <Arena picture={step} {answers} before={isFlying ? (steps[at - 1]?.ballots ?? []) : undefined} />
    <p class="legend">
      <Ballot card="a" word="vote" />round one <Ballot card="A" word="vote" />round two
      <span class="grow">#1 = machine 1</span>
    </p>
  {/if}
  <!-- The captions of all steps are stacked, so that the "Next" button does not move. -->
  <div class="narrator">
    {#each steps as one (one)}
      <div class={{ current: one === step }}>
        <Caption what={one.what} reason={one.reason} />
        {#if one.more === 'order'}
          {const order = $derived(orderOf(one))}
          <div class="order" role="img" aria-label="Order of leaders: {order.filter((id) => !one.liars.includes(id)).join(', ')}">
            {#each order as id, turn (turn)}
              {turn > 0 ? '→' : ''}<i class={{ on: turn === 1, off: turn === 0 || one.liars.includes(id) }}>
                {id}
              </i>
            {/each}
          </div>
        {:else if one.more === 'signatures'}
          <button class="link t13" onclick={showSignatures}>See both signatures</button>
        {:else if one.more === 'proof'}
          <button class="link t13" onclick={showProof}>See the proof</button>
        {/if}
      </div>
    {/each}
  </div>
  <div class="reading" aria-hidden="true">
    {#if isPlaying}{#key step}<i style:animation-duration="{readingMs(step)}ms"></i>{/key}{/if}
  </div>
  <div class="controls">
    {#if steps.length > 1}
      <button class="icon" aria-label="Step back" disabled={at === 0} onclick={() => player.stepBy(-1)}>
        <Icon name="back" />
      </button>
      <button class="icon play" aria-label={isPlaying ? 'Pause' : 'Play'} onclick={() => player.toggle()}>
        <Icon name={isPlaying ? 'pause' : 'play'} />{at === 0 && !isPlaying ? 'Play' : ''}
      </button>
      <div class="steps">
        {#each steps as one, number (one)}
          <button class={{ on: number <= at }} aria-label="Step {number + 1}: {one.what}" onclick={() => player.goTo(number)}
          ></button>
        {/each}
        {#if step.ms !== undefined}<span class={{ desk: isLast }}>{duration(step.ms)}</span>{/if}
      </div>
    {/if}
    <button class="btn main" onclick={() => player.next()}>{isLast ? onward : 'Next'}</button>
  </div>
</Frame>
{#if signed !== null}
  {const liar = $derived(replicaName(signed.liars[0] ?? 0))}
  <Dialog title="{liar} signed both" onclose={() => (signed = null)}>
    <ul class="signatures">
      {#each ['aAD', 'bBD'] as cards (cards)}
        <li>
          <Ballot card={cards.charAt(0)} word={wordOn(cards.charAt(0), answers)} />
          <b>To {list(recipientsOf(signed, cards))}</b>
          <span><Icon name="pen" small />{liar}</span>
        </li>
      {/each}
    </ul>
    <p>
      {liar} signed two different votes on the same question, which is called equivocation. Signatures cannot be forged, so anybody
      can use these two votes to prove the lie.
    </p>
  </Dialog>
{/if}
