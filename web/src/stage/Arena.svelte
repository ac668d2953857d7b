<script lang="ts">
  import { isOutvoted, spokenSeat, verdict } from '../lib/stage/narrator.ts';
  import type { Heard } from '../lib/stage/record.ts';
  import type { Flight, Step, Story } from '../lib/stage/story.ts';
  import { list } from '../lib/words.ts';
  import Shape from './Shape.svelte';
  import Vote from './Vote.svelte';

  /** The replicas, each with a seat for every voter, and the votes that are on their way. */
  type Props = {
    story: Story;
    step: Step;
    open: number | null;
    onopen: (id: number) => void;
    onread: (to: number, votes: readonly Heard[]) => void;
  };
  let { story, step, open, onopen, onread }: Props = $props();

  type Box = { x: number; y: number; halfWidth: number; halfHeight: number };
  type Way = Flight & { from: number; start: [number, number]; end: [number, number]; card: [number, number]; angle: number };

  let arena = $state<HTMLElement | null>(null);
  let width = $state(0);
  let boxes = $derived(width > 0 ? boxesIn(arena) : []);
  let ways = $derived(boxes.length === story.members ? step.flights.map(wayOf) : []);
  let isOver = $derived(story.steps.at(-1) === step && story.scene !== 'two' && story.scene !== 'trust');

  function boxesIn(within: HTMLElement | null): Box[] {
    return [...(within?.querySelectorAll<HTMLElement>('.rep') ?? [])].map(
      ({ offsetLeft, offsetTop, offsetWidth, offsetHeight }) => ({
        x: offsetLeft + offsetWidth / 2,
        y: offsetTop + offsetHeight / 2,
        halfWidth: offsetWidth / 2,
        halfHeight: offsetHeight / 2,
      }),
    );
  }

  /** From edge to edge; two that go to and fro between the same boxes run side by side. */
  function wayOf(flight: Flight): Way {
    const [a, b] = [boxes[flight.from], boxes[flight.to]] as [Box, Box];
    const [dx, dy] = [b.x - a.x, b.y - a.y];
    const edge = (box: Box) => Math.min(box.halfWidth / Math.abs(dx || 1e-9), box.halfHeight / Math.abs(dy || 1e-9));
    const [first, last] = [edge(a), 1 - edge(b)];
    const isBack = step.flights.some((other) => other.from === flight.to && other.to === flight.from);
    const aside = isBack ? (flight.from < flight.to ? -17 : 17) : 0;
    // Two that meet on slanted ways are drawn apart, each near its end.
    const isSlanted = ({ from, to }: Flight) => boxes[from]?.x !== boxes[to]?.x && boxes[from]?.y !== boxes[to]?.y;
    const isCrossed =
      isSlanted(flight) && step.flights.some((other) => other !== flight && isSlanted(other) && other.to !== flight.to);
    const way = isCrossed ? 0.8 : flight.isLate ? 0.4 : 0.6;
    const at = (part: number): [number, number] => [
      a.x + dx * part + (dx === 0 ? aside : 0),
      a.y + dy * part + (dx !== 0 && dy === 0 ? aside : 0),
    ];
    return {
      ...flight,
      start: at(first),
      end: at(last),
      card: at(first + (last - first) * way),
      angle: (Math.atan2(dy, dx) * 180) / Math.PI,
    };
  }

  /** The star comes from the old leader. */
  function wayOfStar(id: number): string {
    const [from, to] = [boxes[story.firstLeader], boxes[id]];
    return from === undefined || to === undefined || step.moment !== 'leads'
      ? ''
      : `--x: ${from.x - to.x}px; --y: ${from.y - to.y}px`;
  }

  /** To whom a liar said what by now. */
  function told(id: number): { to: string; isLine: boolean; isOther: boolean }[] {
    const said = story.lies.filter(({ by, atUs }) => by === id && (atUs - story.atUs) / 1_000 <= step.ms);
    const whom = [...new Set(said.map(({ to }) => to))].sort((x, y) => x - y);
    const kinds = whom.map((to) => ({
      to,
      isLine: said.some((one) => one.to === to && one.isLine),
      isOther: said.some((one) => one.to === to && !one.isLine),
    }));
    const same = (x: { isLine: boolean; isOther: boolean }, y: typeof x) => x.isLine === y.isLine && x.isOther === y.isOther;
    return kinds
      .filter((one, at) => kinds.findIndex((other) => same(one, other)) === at)
      .map((one) => ({ ...one, to: list(kinds.filter((other) => same(one, other)).map(({ to }) => to)) }));
  }
</script>

<div class={['arena', { three: story.members === 3 }]} bind:this={arena} bind:clientWidth={width}>
  <svg aria-hidden="true">
    {#each ways as { from, to, kind, start, end, angle } (`${from} ${to}`)}
      <path class={['wire', kind]} d="M{start[0]} {start[1]}L{end[0]} {end[1]}" />
      <path class={['tip', kind]} d="M0 0-7-3.600V3.600z" transform="translate({end[0]} {end[1]})rotate({angle})" />
    {/each}
  </svg>
  {#each step.seats as seats, id (id)}
    {@const isLiar = story.liars.includes(id)}
    {@const isSilent = story.silent.includes(id)}
    {@const said = seats === null ? null : verdict(seats, story, step)}
    <div class={['rep', { lie: isLiar, away: isSilent, open: open === id, closed: said?.kind === 'ok' || said?.kind === 'bad' }]}>
      <button class="hd" aria-haspopup="menu" aria-expanded={open === id} onclick={() => onopen(id)}>
        <b>Replica {id}</b>
        <span>
          {#if isLiar}<Shape shape="other" />{isOver ? 'lied' : 'lies'}{:else if isSilent}silent{:else if step.leader === id}<i
              class={{ star: wayOfStar(id) !== '' }}
              style={wayOfStar(id)}
            >
              <Shape shape="leader" />
            </i>leads{/if}
        </span>
      </button>
      {#if seats === null || said === null}
        <span class="vd">
          {#if isSilent}
            Nothing heard from it.
          {:else if isOver && step.moment !== 'stands'}
            Votes no more.
          {:else}
            {#each told(id) as { to, isLine, isOther } (to)}
              <span class="to">
                To {to}: {#if isLine}<i class="ok"><Shape shape="line" /></i>{/if}{isLine && isOther
                  ? ' and '
                  : ''}{#if isOther}<i class="bad"><Shape shape="other" /></i>{/if}
              </span>
            {:else}
              Watch its votes.
            {/each}
          {/if}
        </span>
      {:else}
        <span
          class="seats"
          role="group"
          aria-label="Votes that replica {id} has"
          style:grid-template-columns="repeat({Math.min(4, story.members)}, 1fr)"
        >
          {#each seats as seat, by (by)}
            {@const votes = (step.votes[id] ?? []).filter((vote) => vote.by === by)}
            {#if votes.length > 0}
              <button aria-label="From {by}: {spokenSeat(seat)}" title="What replica {by} said" onclick={() => onread(id, votes)}>
                <Vote {seat} {by} isOut={isOutvoted(story, step, by)} />
              </button>
            {:else}
              <Vote {seat} {by} />
            {/if}
          {/each}
        </span>
        <span class={['vd', said.kind]}>
          {#each said.words.split(/([■▲])/) as part, at (at)}{#if part === '■'}<i class="ok">
                <Shape shape="line" />
              </i>{:else if part === '▲'}<i class="bad"><Shape shape="other" /></i>{:else}{part}{/if}{/each}
        </span>
      {/if}
    </div>
  {/each}
  {#key step}
    {#each ways as { from, to, kind, vote, start, card } (`${from} ${to}`)}
      <!-- By keyboard it is read in its seat. -->
      <button
        class="fly"
        tabindex="-1"
        aria-hidden="true"
        title="What replica {from} said"
        onclick={() => onread(to, [vote])}
        style:left="{card[0]}px"
        style:top="{card[1]}px"
        style:--x="{start[0] - card[0]}px"
        style:--y="{start[1] - card[1]}px"
      >
        <Vote seat={kind} by={from} />
      </button>
    {/each}
  {/key}
</div>

<style>
  .arena {
    position: relative;
    display: grid;
    grid-template-columns: 162px 162px;
    justify-content: space-between;
    row-gap: 74px;
  }
  .three .rep:first-of-type {
    grid-column: 1 / -1;
    justify-self: center;
    width: 162px;
  }
  svg {
    position: absolute;
    inset: 0;
    width: 100%;
    height: 100%;
    overflow: visible;
    pointer-events: none;
  }
  .wire {
    stroke: var(--accent);
    stroke-width: 1.6;
    fill: none;
  }
  .wire.x,
  .wire.y {
    stroke: var(--lie);
    stroke-dasharray: 5 4;
  }
  .wire.k {
    stroke: var(--edge);
  }
  .tip {
    fill: var(--accent);
  }
  .tip.x,
  .tip.y {
    fill: var(--lie);
  }
  .tip.k {
    fill: var(--edge);
  }
  .rep {
    position: relative;
    display: flex;
    flex-direction: column;
    gap: 8px;
    text-align: start;
    padding: 10px;
    min-height: 98px;
    border: 1px solid var(--edge);
    border-radius: 14px;
    background: var(--raise);
  }
  .hd {
    display: flex;
    justify-content: space-between;
    font: var(--t13);
    font-weight: 600;
  }
  /* All of the box opens its menu, but for the votes. */
  .hd::after {
    content: '';
    position: absolute;
    inset: 0;
    border-radius: inherit;
  }
  .hd > span {
    font: var(--t12);
    color: var(--dim);
    display: flex;
    gap: 3px;
    align-items: center;
    line-height: 18px;
  }
  .lie {
    border: 2px solid var(--lie);
    padding: 9px;
  }
  .lie .hd > span {
    color: var(--lie);
    font-weight: 600;
  }
  .away {
    border-style: dashed;
    background: none;
  }
  .away .hd b {
    color: var(--dim);
  }
  .open {
    outline: 2px solid var(--accent);
    outline-offset: 2px;
  }
  .vd {
    font: var(--t12);
    color: var(--dim);
    font-weight: 400;
  }
  .to {
    display: block;
  }
  i {
    display: inline-block;
  }
  .ok {
    color: var(--accent);
    font-weight: 600;
  }
  .bad {
    color: var(--lie);
    font-weight: 600;
  }
  .ink {
    color: var(--ink);
    font-weight: 600;
  }
  .seats {
    display: grid;
    gap: 4px;
    position: relative;
  }
  .seats button {
    border-radius: 7px;
  }
  .seats button:hover,
  .fly:hover {
    box-shadow: 0 0 0 2px var(--ink);
  }
  .fly {
    position: absolute;
    width: 34px;
    margin: -14px 0 0 -17px;
    border-radius: 7px;
    box-shadow: 0 0 0 3px var(--paper);
    background: var(--paper);
  }
  @media (prefers-reduced-motion: no-preference) {
    .fly,
    .star {
      animation: travel var(--travel) var(--ease);
    }
    .closed {
      animation: close var(--quick) var(--ease);
    }
    @keyframes close {
      50% {
        transform: scale(1.02);
      }
    }
    @keyframes travel {
      from {
        transform: translate(var(--x), var(--y));
        opacity: 0;
      }
      20% {
        opacity: 1;
      }
    }
  }
  @media (max-width: 719px) {
    .arena {
      grid-template-columns: 150px 150px;
      row-gap: 44px;
    }
    .three {
      row-gap: 24px;
    }
    .three .rep:first-of-type {
      width: 150px;
      min-height: 0;
    }
    .rep {
      padding: 10px 8px;
    }
    .lie {
      padding: 9px 7px;
    }
  }
  @media (max-width: 379px) {
    .arena {
      zoom: 0.84;
    }
  }
  @media (max-height: 800px) and (min-width: 720px), (max-height: 700px) {
    .arena {
      zoom: 0.86;
    }
  }
  @media (max-height: 800px) and (min-width: 720px) {
    .three {
      row-gap: 44px;
    }
  }
</style>
