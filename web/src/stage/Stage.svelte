<script lang="ts">
  import { untrack } from 'svelte';
  import { prefersReducedMotion } from 'svelte/motion';
  import Icon from '../components/Icon.svelte';
  import StartOver from '../components/StartOver.svelte';
  import { aboutAgain, BEHAVIOURS } from '../lib/behaviours.ts';
  import { escapeName } from '../lib/escape.ts';
  import { duration, isOutvoted, otherClaim, ruleIn, SCENES, tell, wishFor } from '../lib/stage/narrator.ts';
  import { quiet, type Told } from '../lib/stage/quiet.ts';
  import type { Heard } from '../lib/stage/record.ts';
  import type { Scene, Seat, Story } from '../lib/stage/story.ts';
  import { isLying } from '../lib/trust.ts';
  import { sayLine } from '../state/actions.ts';
  import { getChat } from '../state/context.ts';
  import { tellReplica } from '../state/traitor.ts';
  import { view } from '../state/view.svelte.ts';
  import Arena from './Arena.svelte';
  import Card from './Card.svelte';
  import { storiesOfTrace } from './dropped.ts';
  import { example } from './examples.ts';
  import type { StageProps } from './panel.ts';
  import Histories from './Histories.svelte';
  import { lineAt } from './lines.ts';
  import Past from './Past.svelte';
  import { recording } from './recorder.svelte.ts';
  import ReplicaMenu from './ReplicaMenu.svelte';
  import Shape from './Shape.svelte';
  import Vote from './Vote.svelte';

  const chat = getChat();

  let { scene: wanted, onclose }: StageProps = $props();

  /** How long a step is shown while it plays. */
  const STEP_MS = 2_600;
  const QUESTION = 'Does this still arrive?';
  const ORDER = Object.keys(SCENES) as Scene[];

  let recorder = $derived(recording.recorder);
  let history = $derived(recorder?.history ?? []);
  /**
   * What is shown, and whether it happened here: the scenes begin with recordings of the simulator.
   */
  let shown = $state.raw<{ story: Story; isHere: boolean } | null>(null);
  let at = $state(0);
  let isPlaying = $state(false);
  let open = $state<number | null>(null);
  /** What the narrator says of something that the visitor asked for. */
  let aside = $state.raw<{
    what: string;
    why: string;
    isRefused?: boolean;
    isInvitation?: boolean;
    told?: Told | undefined;
  } | null>(null);
  /** The line whose votes the visitor wants to see, until they are told. */
  let sought = $state.raw<typeof view.line>(null);
  /** The last line when the visitor came for that one. */
  let latest: typeof view.line = null;
  /** The votes whose card is read. */
  let card = $state.raw<{ to: number; votes: readonly Heard[] } | null>(null);
  /** Stories of a trace that was dropped here. */
  let dropped = $state.raw<{ name: string; stories: Story[] } | null>(null);
  let seen = new Set<Story>();

  let step = $derived(shown?.story.steps[at]);
  let isLast = $derived(shown !== null && at === shown.story.steps.length - 1);
  let own = $derived(shown?.isHere === true && shown.story.place >= 0 ? lineAt(chat, shown.story.place) : null);
  let said = $derived(
    aside !== null || shown === null || step === undefined
      ? null
      : tell(shown.story, step, own?.isMine === true ? 'your line' : 'the line'),
  );
  /** Once a replica was told to fail or lie, the story before that is over. */
  let drawn = $derived.by(() => {
    if (shown === null || step === undefined) {
      return null;
    }
    const leader = chat.cluster.status?.replicas.find((replica) => replica.leader)?.id ?? step.leader;
    return aside?.told === undefined ? { story: shown.story, step } : quiet(shown.story, step, aside.told, leader);
  });
  /** What the cards look like that are to be seen now. */
  let legend = $derived.by((): { seat: Seat; isOut: boolean; words: string }[] => {
    const seats = drawn?.step.seats.flatMap((seats) => seats ?? []) ?? [];
    const has = (...kinds: Seat[]) => seats.some((seat) => kinds.includes(seat));
    const isLied =
      shown?.story.liars.some((by) => step !== undefined && shown !== null && isOutvoted(shown.story, step, by)) === true;
    return [
      ...(has('k') ? [{ seat: 'k' as const, isOut: false, words: 'misses the leader' }] : []),
      ...(has('h', 'y', 's', 'x', 'd')
        ? [
            { seat: 'h' as const, isOut: false, words: 'heard it' },
            { seat: 's' as const, isOut: false, words: 'sealed: counts' },
          ]
        : []),
      ...(isLied ? [{ seat: 'd' as const, isOut: true, words: 'lied: crossed out' }] : []),
    ];
  });
  let part = $derived(shown === null || shown.story.steps.length < 2 ? 0 : at / (shown.story.steps.length - 1));

  $effect(() => {
    if (shown === null) {
      choose((wanted ?? 'agree') as Scene);
      isAwaited = own?.isMine !== true;
      [...history, ...(isAwaited ? [] : (recorder?.plain ?? []))].forEach((story) => seen.add(story));
    }
  });

  // Whoever comes to see their own line may be here before its story is told. What they write while
  // they watch is shown from its beginning.
  let isAwaited = true;
  $effect(() => {
    const own = recorder?.plain.find((story) => lineAt(chat, story.place)?.isMine);
    if (own === undefined || seen.has(own)) {
      return;
    }
    seen.add(own);
    const line = lineAt(chat, own.place);
    if (latest !== null && line?.room === latest.room && line.index <= latest.index) {
      // It was written before, and is told only now.
      return;
    }
    if ((wanted === 'agree' && isAwaited) || untrack(() => shown?.story.scene === 'agree')) {
      show(own, true);
    }
    isAwaited = false;
  });

  // What the visitor makes happen is shown as soon as it has.
  $effect(() => {
    const news = history.find((story) => !seen.has(story));
    if (news !== undefined) {
      history.forEach((story) => seen.add(story));
      show(news, true);
    }
  });

  // Who comes from a line's proof sees the votes on that very line.
  $effect(() => {
    const line = view.line ?? sought;
    const story = line === null ? undefined : storyAbout(line);
    untrack(() => {
      if (view.line !== null) {
        const { room } = view.line;
        latest = { room, index: chat.rooms.room(room)?.items.at(-1)?.index ?? 0 };
      }
      if (story !== undefined) {
        show(story, true);
      } else if (view.line !== null) {
        choose('agree', false);
        [isPlaying, sought] = [false, line];
        aside = {
          what: 'The votes on this line were not heard here.',
          why: 'The page hears them only while it is open. Press Play to see how such a vote goes.',
        };
      }
      view.line = null;
    });
  });

  $effect(() => {
    if (!isPlaying) {
      return;
    }
    const timer = setInterval(() => {
      at += isLast ? 0 : 1;
      isPlaying = !isLast;
    }, STEP_MS);
    return () => clearInterval(timer);
  });

  /** A story begins at its beginning, and goes on by itself where things may move. */
  function show(story: Story, isHere: boolean) {
    [shown, at, aside, open, sought, isPlaying] = [{ story, isHere }, 0, null, null, null, !prefersReducedMotion.current];
  }

  /** A recording of the simulator is shown if this has not happened here, or is not to be seen. */
  function choose(scene: Scene, mayBeHere = true) {
    const stories = (mayBeHere ? recorder?.stories(scene) : null) ?? [];
    // The visitor's own line tells more than somebody's, and that more than a block without one.
    const here =
      stories.find((story) => lineAt(chat, story.place)?.isMine) ??
      stories.find((story) => lineAt(chat, story.place)) ??
      stories[0] ??
      null;
    isAwaited = false;
    const story = here ?? example(scene);
    if (story !== null) {
      show(story, here !== null);
    }
  }

  function storyAbout({ room, index }: { room: string; index: number }): Story | undefined {
    const sequence = chat.rooms.room(room)?.lines.at(index)?.entry.sequence;
    return [...(recorder?.plain ?? []), ...history].find(({ place }) => place + chat.blocksBefore === sequence);
  }

  /** To another moment, of which the narrator tells. */
  function go(to: number) {
    [at, isPlaying, aside] = [to, false, null];
  }

  function forth() {
    if (shown === null) {
      return;
    }
    if (!isLast) {
      go(at + 1);
    } else {
      choose(ORDER[(ORDER.indexOf(shown.story.scene) + 1) % ORDER.length] ?? 'agree');
    }
  }

  function play() {
    [at, isPlaying, aside] = [isLast && !isPlaying ? 0 : at, !isPlaying, null];
  }

  async function make(id: number, behaviour: string) {
    [open, isPlaying] = [null, false];
    const before = chat.cluster.broken.find((replica) => replica.id === id)?.behaviour;
    const why = await tellReplica(chat, id, behaviour);
    if (why !== '') {
      aside = { what: 'This is refused here.', why: `${escapeName(why)}.`, isRefused: true };
    } else if (behaviour === 'honest') {
      tellMended(id, before);
    } else {
      rest();
      const isSilent = behaviour === 'mute';
      aside = {
        what: `Replica ${id} ${isSilent ? 'falls silent now.' : 'has something in mind.'}`,
        why: BEHAVIOURS.find(({ name }) => name === behaviour)?.shows ?? 'Write something, and see what comes of it.',
        isInvitation: true,
        told: { id, does: isSilent ? 'silent' : 'lies' },
      };
    }
  }

  /** What was shown would contradict what is said now. */
  function rest() {
    choose('agree');
    isPlaying = false;
  }

  function tellMended(id: number, before?: string) {
    rest();
    aside = { what: `Replica ${id} keeps to the rules again.`, why: `${aboutAgain(before)}.`, told: { id, does: 'agrees' } };
  }

  /** For those who have nothing to say, and for phones, where the Stage covers the composer. */
  function ask() {
    const room = chat.rooms.current;
    if (room) {
      sayLine(chat, room, QUESTION);
      aside = { what: `You wrote “${QUESTION}”`, why: 'The replicas vote on it.', told: aside?.told };
    }
  }

  /** The leader, or the last one that does not lead; none that fails or lies already. */
  function pick(isLeader: boolean): number {
    const able = (chat.cluster.status?.replicas ?? []).filter(
      (replica) => replica.reachable && !replica.observer && !isLying(replica),
    );
    return (able.findLast(({ leader }) => leader === isLeader) ?? able[0])?.id ?? 0;
  }

  function showProof() {
    const proof = said?.proof;
    const liar = shown?.story.liars[0];
    const evidence = chat.cluster.evidence.find(({ check }) => check?.kind === 'proven' && check.accused === liar);
    if (proof === 'evidence' && evidence !== undefined) {
      view.dialog = { kind: 'evidence', id: evidence.said.id };
    } else if (own !== null) {
      view.dialog = { kind: 'proof', room: own.room, index: own.index };
    }
  }

  let hasProof = $derived(
    shown?.isHere === true &&
      (said?.proof === 'line'
        ? own !== null
        : said?.proof === 'evidence' &&
          chat.cluster.evidence.some(({ check }) => check?.kind === 'proven' && check.accused === shown?.story.liars[0])),
  );

  async function drop(event: DragEvent) {
    event.preventDefault();
    const file = event.dataTransfer?.files[0];
    if (file === undefined) {
      return;
    }
    const stories = await storiesOfTrace(file);
    const [first] = [...stories.filter(({ scene }) => scene !== 'agree'), ...stories];
    if (first === undefined) {
      aside = {
        what: `${escapeName(file.name)} holds nothing to show.`,
        why: 'The Stage shows traces as `outvote sim --seed 36 --trace FILE` writes them.',
      };
    } else {
      dropped = { name: file.name, stories: stories.filter(({ scene }) => scene !== 'agree').slice(0, 20) };
      show(first, false);
    }
  }

  function keyed(event: KeyboardEvent) {
    const isField = event.target instanceof HTMLInputElement && event.target.type === 'range';
    if (event.key === 'ArrowLeft' && !isField && at > 0) {
      go(at - 1);
    } else if (event.key === 'ArrowRight' && !isField) {
      forth();
    } else if (event.key === ' ' && !(event.target instanceof HTMLButtonElement)) {
      event.preventDefault();
      play();
    } else if (event.key === 'Escape') {
      onclose();
    }
  }
</script>

<div class="bar">
  <h2>Stage</h2>
  <span class="t13 dim">
    {shown?.isHere === false ? 'recorded in the simulator, slowed down' : 'real votes, in slow motion'}
  </span><button class="icon" aria-label="Close the Stage" onclick={onclose}><Icon name="x" /></button>
</div>
<!-- svelte-ignore a11y_no_noninteractive_tabindex, a11y_no_noninteractive_element_interactions -->
<div
  class="scroll"
  tabindex="0"
  role="region"
  aria-label="What the replicas told each other"
  onkeydown={keyed}
  ondragover={(event) => event.preventDefault()}
  ondrop={drop}
>
  <div class="tour" role="group" aria-label="Scenes">
    {#each ORDER as scene, number (scene)}
      {@const current = shown?.story.scene}
      <button
        class={{ done: current !== undefined && number < ORDER.indexOf(current) }}
        aria-current={current === scene ? 'step' : undefined}
        aria-label={SCENES[scene].full}
        onclick={() => choose(scene)}
      >
        {SCENES[scene].name}
      </button>
    {/each}
  </div>
  {#if shown !== null && step !== undefined && drawn !== null}
    {@const { rule, leaves } = ruleIn(drawn.story)}
    <p class="rule"><b>{rule}</b> {leaves}</p>
    <ul class="claims" aria-label="What the votes are for">
      {#if shown.story.place >= 0}<li>
          <span class="ok"><Shape shape="line" /></span><span class="cut">
            {own === null ? 'a line of the chat' : `“${own.text}”`}
          </span>
        </li>{/if}
      {#if shown.story.lies.length > 0}<li>
          <span class="bad"><Shape shape="other" /></span><span class="cut">{otherClaim(shown.story)}</span>
        </li>{/if}
      {#if shown.story.scene === 'dies'}<li>
          <span><Shape shape="leader" /></span><span class="cut">“{wishFor(shown.story.firstLeader, shown.story)}.”</span>
        </li>{/if}
    </ul>
    <Arena
      {...drawn}
      {open}
      onopen={(id) => (open = open === id ? null : id)}
      onread={(to, votes) => ([card, isPlaying] = [{ to, votes }, false])}
    />
    <ul class="legend" aria-label="How votes look">
      {#each legend as { seat, isOut, words } (words)}<li>
          <span aria-hidden="true"><Vote {seat} by="" {isOut} /></span>{words}
        </li>{/each}
    </ul>
    {#if shown.story.scene === 'trust'}<Histories story={shown.story} {step} />{/if}
    <div class="told">
      <div class="say" role="status">
        <b>{aside?.what ?? said?.what}</b>
        <p>{aside?.why ?? said?.why}</p>
        {#if aside?.isRefused}<StartOver onmend={tellMended} />{/if}
        {#if aside?.isInvitation}<button class="btn small" onclick={ask}>Write “{QUESTION}”</button>{/if}
        {#if hasProof}<button class="link" onclick={showProof}>
            {said?.proof === 'evidence' ? 'See both signatures' : 'See the proof'}
          </button>{/if}
      </div>
      <div class="ctl">
        <button class="icon" aria-label="Step back" disabled={at === 0} onclick={() => go(at - 1)}><Icon name="back" /></button>
        <button class="icon" aria-label={isPlaying ? 'Pause' : 'Play'} onclick={play}>
          <svg class="i" viewBox="0 0 20 20" aria-hidden="true">
            <path
              d={isPlaying ? 'M7.500 5v10M12.500 5v10' : 'M7 4.800v10.400l8-5.200z'}
              fill={isPlaying ? 'none' : 'currentColor'}
            />
          </svg>
        </button>
        <div class="time">
          {#each shown.story.steps as one, number (one)}<i
              class={{ past: number <= at }}
              style:left="calc(10px + (100% - 20px) * {number / Math.max(1, shown.story.steps.length - 1)})"
            ></i>{/each}
          <input
            type="range"
            min="0"
            max={shown.story.steps.length - 1}
            bind:value={at}
            aria-label="Moment"
            aria-valuetext="{duration(step.ms)}: {said?.what ?? ''}"
            style:--part="{part * 100}%"
            oninput={() => ([isPlaying, aside] = [false, null])}
          />
          <output style:left="calc(10px + (100% - 20px) * {part})">{duration(step.ms)}</output>
        </div>
        <button class="btn main" onclick={forth}>
          {isLast ? (shown.story.scene === ORDER.at(-1) ? 'From the start' : 'Next scene') : 'Next'}
        </button>
      </div>
    </div>
  {/if}
  <Past {history} {dropped} onshow={show} />
</div>
<div class="try">
  {#if shown?.story.scene === 'two' && !shown.isHere}
    <span class="t13">This is a recording. Here only one can be made to lie: with two your chat could not go on.</span>
  {:else if shown?.story.scene === 'trust'}
    <span class="t13">This is a recording. Your own replicas outvote this liar.</span>
    <button class="btn small" onclick={() => choose('leader')}>See it outvoted</button>
  {:else}
    <span class="t13 dim desk">
      {shown?.isHere === false && shown.story.scene !== 'agree' ? 'Make it happen here:' : 'Break it yourself:'}
    </span>
    <button class="btn small" onclick={() => make(pick(true), 'mute')}>Stop the leader</button>
    {#if shown?.story.scene === 'leader'}
      <button class="btn small" onclick={() => make(pick(true), 'equivocate')}>Let the leader lie</button>
    {:else}
      <button class="btn small" onclick={() => make(pick(false), 'equivocate')}>Let one lie</button>
    {/if}
  {/if}
</div>
{#if card !== null && shown !== null}<Card
    story={shown.story}
    {...card}
    line={own}
    isHere={shown.isHere}
    onclose={() => (card = null)}
  />{/if}
{#if open !== null}<ReplicaMenu
    id={open}
    onchoose={(behaviour) => open !== null && make(open, behaviour)}
    onclose={() => (open = null)}
  />{/if}

<style>
  .tour {
    display: grid;
    grid-template-columns: repeat(5, 1fr);
    gap: 6px;
  }
  .tour button {
    border-top: 3px solid var(--line);
    padding-top: 6px;
    text-align: start;
    font: var(--t12);
    color: var(--dim);
    white-space: nowrap;
  }
  .tour button:last-child {
    grid-column: 1 / -1;
  }
  .tour .done {
    border-color: var(--edge);
  }
  .tour [aria-current] {
    border-color: var(--ink);
    color: var(--ink);
    font-weight: 600;
  }
  .rule {
    font: var(--t13);
    margin-bottom: -12px;
  }
  .claims {
    display: grid;
    gap: 2px;
    font: var(--t13);
    min-height: 38px;
    align-content: start;
  }
  .claims li {
    display: flex;
    gap: var(--s2);
    align-items: center;
  }
  .ok {
    color: var(--accent);
  }
  .bad {
    color: var(--lie);
  }
  .legend {
    display: flex;
    flex-wrap: wrap;
    gap: 2px var(--s4);
    font: var(--t12);
    color: var(--dim);
    min-height: 20px;
  }
  .legend li {
    display: flex;
    align-items: center;
    gap: 6px;
  }
  .legend span {
    zoom: 0.7;
  }
  /* However low the window is, what is said and the way on stay in sight. */
  .told {
    position: sticky;
    bottom: 0;
    z-index: 1;
    background: var(--paper);
    display: grid;
    gap: var(--s4);
    padding-bottom: var(--s1);
  }
  .say {
    background: var(--side);
    border-radius: var(--r-l);
    padding: var(--s3) var(--s4);
    min-height: 118px;
  }
  .say b {
    display: block;
  }
  .say .btn {
    margin-top: var(--s2);
  }
  .say .link {
    margin-top: var(--s1);
    font: var(--t13);
  }
  .ctl {
    display: flex;
    align-items: center;
    gap: var(--s1);
  }
  .ctl .icon {
    color: var(--ink);
  }
  .ctl .icon:disabled {
    color: var(--edge);
  }
  .ctl .btn {
    margin-inline-start: var(--s2);
  }
  .time {
    flex: 1;
    position: relative;
    padding: 0 2px;
  }
  .time i {
    position: absolute;
    top: 20px;
    width: 4px;
    height: 4px;
    margin-left: -2px;
    background: var(--edge);
    border-radius: 50%;
  }
  .time .past {
    background: var(--ink);
  }
  .time output {
    position: absolute;
    top: -17px;
    transform: translateX(-50%);
    font: var(--t12);
    color: var(--dim);
    white-space: nowrap;
  }
  input {
    position: relative;
    appearance: none;
    background: none;
    width: 100%;
    height: 24px;
    display: block;
    cursor: pointer;
  }
  input::-webkit-slider-runnable-track {
    height: 4px;
    border-radius: 2px;
    background: linear-gradient(90deg, var(--ink) var(--part), var(--line) var(--part));
  }
  input::-webkit-slider-thumb {
    appearance: none;
    width: 16px;
    height: 16px;
    border-radius: 50%;
    background: var(--ink);
    margin-top: -6px;
  }
  input::-moz-range-track {
    height: 4px;
    background: var(--line);
  }
  .try {
    display: flex;
    gap: var(--s2);
    padding: var(--s3) var(--s4);
    border-top: 1px solid var(--line);
    flex: none;
    align-items: center;
  }
  .try span {
    flex: 1;
  }
  @media (max-width: 719px), (max-height: 800px) {
    .tour button:last-child:not([aria-current]),
    .legend:empty {
      display: none;
    }
    .scroll {
      gap: var(--s2);
    }
    .rule {
      margin-bottom: -6px;
    }
    .claims {
      display: flex;
      gap: var(--s3);
      min-height: 18px;
    }
    .claims li {
      min-width: 0;
    }
    .claims li + li {
      flex: none;
    }
    .told {
      gap: var(--s2);
    }
    .say {
      min-height: 106px;
      padding: var(--s3);
    }
    .say p {
      display: inline;
      margin-inline-end: var(--s1);
    }
    .say .btn {
      display: flex;
    }
  }
  @media (max-width: 719px) {
    .try {
      justify-content: center;
    }
    .ctl .icon {
      width: 40px;
    }
  }
</style>
