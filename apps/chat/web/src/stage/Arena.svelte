<script lang="ts">
  import { type Labels, type Picture, type Vote, wordOn } from '../lib/stage/film.ts';
  import Ballot from './Ballot.svelte';
  import ReplicaBox from './ReplicaBox.svelte';

  /** Draws the replicas and the votes that travel between them. CSS performs the animation. */
  type Props = {
    picture: Picture;
    answers: Labels;
    /** The received votes in the previous step. Votes are animated only if this is set. */
    before?: readonly string[] | undefined;
    /**
     * For the game: `onturn` handles a click on a vote in transit, and `isCompared` is set when the
     * two honest replicas compare their votes.
     */
    onturn?: (to: number) => void;
    isCompared?: boolean;
  };
  let { picture, answers, before, onturn, isCompared = false }: Props = $props();

  /** Each step starts with a pause, after which its votes are sent one after another. */
  const STILL_MS = 700;
  const GAP_MS = 110;
  const FLIGHT_MS = 1_000;

  let arena = $state<HTMLElement>();
  let [width, height] = $state([0, 0]);
  let boxes = $derived(
    [...(width * height > 0 ? (arena?.querySelectorAll<HTMLElement>('.machine') ?? []) : [])].map((box) => {
      const halfWidth = box.offsetWidth / 2;
      const halfHeight = box.offsetHeight / 2;
      return { x: box.offsetLeft + halfWidth, y: box.offsetTop + halfHeight, halfWidth, halfHeight };
    }),
  );
  let flights = $derived(
    (before === undefined ? [] : (picture.fly ?? [])).map((vote, at, all) => ({
      ...vote,
      // Shorten the gaps in large clusters, so that a step takes no longer than with four replicas.
      leavesMs: STILL_MS + at * GAP_MS * Math.min(1, 12 / all.length),
    })),
  );
  let wires = $derived((picture.rest ?? []).flatMap((vote) => wireOf(vote) ?? []));
  let comparison = $derived(isCompared ? wireOf({ from: 1, to: 2, card: 'b' }) : null);

  /**
   * Returns the line along which a vote travels, from the edge of the sender's box to the edge of
   * the receiver's.
   */
  function wireOf(vote: Vote) {
    const a = boxes[vote.from];
    const b = boxes[vote.to];
    if (a === undefined || b === undefined) {
      return null;
    }
    const dx = b.x - a.x;
    const dy = b.y - a.y;
    const inside = Math.min(a.halfWidth / Math.abs(dx), a.halfHeight / Math.abs(dy));
    const at = (part: number) => `${a.x + dx * part} ${a.y + dy * part}`;
    const kind = picture.liars.includes(vote.from) ? 'lie' : '';
    const tip = `translate(${at(1 - inside)})rotate(${(Math.atan2(dy, dx) * 180) / Math.PI})`;
    return { ...vote, kind, tip, path: `M${at(inside)}L${at(1 - inside)}`, x: a.x + dx / 2, y: a.y + dy / 2 };
  }

  /** Returns the position of the slot for the vote of replica `from` in the box of replica `id`. */
  function slotIn(id: number, from: number): string {
    const { x = 0, y = 0, halfWidth = 0, halfHeight = 0 } = boxes[id] ?? {};
    return `${x + (from % 2 === 0 ? -0.45 : 0.45) * halfWidth}px ${y - halfHeight + 45 + 26 * Math.floor(from / 2)}px`;
  }

  const waitingIn = (to: number) => (from: number) => {
    const flight = flights.find((one) => one.from === from && one.to === to);
    return flight && { card: before?.[to]?.[from] ?? '.', untilMs: flight.leavesMs + FLIGHT_MS };
  };
</script>

<div
  class={['arena', { game: onturn, flying: flights.length > 0 }]}
  style:--flight="{FLIGHT_MS}ms"
  style:--landing="{(flights.at(-1)?.leavesMs ?? 0) + FLIGHT_MS}ms"
  bind:this={arena}
  bind:clientWidth={width}
  bind:clientHeight={height}
>
  <svg aria-hidden="true">
    {#each wires as { kind, path, tip } (path)}
      <g class={kind}><path d={path} /><path d="M0 0l-8-4v8z" transform={tip} /></g>
    {/each}
    {#if comparison}<g class="plain"><path d={comparison.path} /></g>{/if}
  </svg>
  {#key picture}
    {#each picture.ballots as _, id (id)}<ReplicaBox {id} {picture} {answers} waiting={waitingIn(id)} />{/each}
    {#each flights as { from, to, card, leavesMs } (leavesMs)}
      <span
        class="flight"
        aria-hidden="true"
        style:--from={slotIn(from, from)}
        style:translate={slotIn(to, from)}
        style:animation-delay="{leavesMs}ms"
      >
        <Ballot {card} {from} word={wordOn(card, answers)} />
      </span>
    {/each}
  {/key}
  {#each wires as { from, to, card, kind, x, y } (`${from} ${to}`)}
    {const word = $derived(wordOn(card, answers))}
    {#if onturn}
      <button
        class="on-wire"
        aria-label="{from === 0 ? 'You send' : 'Your ally sends'} machine {to} {word}. Press to change"
        style:translate="{x}px {y}px"
        onclick={() => onturn(to)}
      >
        <Ballot {card} {word} {kind} />
      </button>
    {:else}
      <span class="on-wire" aria-hidden="true" style:translate="{x}px {y}px">
        <Ballot {card} {from} {word} {kind} />
      </span>
    {/if}
  {/each}
  {#if comparison}
    <span class="on-wire" aria-hidden="true" style:translate="{comparison.x}px {comparison.y}px">
      <Ballot card="b" word="conflict" />
    </span>
  {/if}
</div>
