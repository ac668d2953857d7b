<script lang="ts">
  import { onMount, untrack } from 'svelte';
  import Icon from '../components/Icon.svelte';
  import StatusIcon from '../components/StatusIcon.svelte';
  import Restart from '../components/Restart.svelte';
  import { escapeName } from '../lib/text/escape.ts';
  import { currentLie, isCurrent, isLiar } from '../lib/stage/account.ts';
  import type { Film } from '../lib/stage/film.ts';
  import { ONE_LIAR, outcomeOf } from '../lib/stage/game.ts';
  import { replay } from '../lib/stage/narrator.ts';
  import { Player } from '../lib/stage/player.ts';
  import { type Action, footerOf, shortStatus, type Notice, noticeOf, SAMPLE_MESSAGE } from '../lib/stage/live-view.ts';
  import { titleOf } from '../lib/stage/scenes.ts';
  import { isAboutVotes } from '../lib/stage/story-log.ts';
  import type { Story } from '../lib/stage/story.ts';
  import { clock } from '../lib/text/times.ts';
  import { sendText } from '../state/actions.ts';
  import { getChat } from '../state/context.ts';
  import { demo } from '../state/demo.svelte.ts';
  import { setReplicaBehaviour } from '../state/behaviours.ts';
  import { view } from '../state/view.svelte.ts';
  import NextSteps from './NextSteps.svelte';
  import { noticeOfTrace } from './dropped.ts';
  import { factsOf } from './facts.ts';
  import Game from './Game.svelte';
  import { messageAt, sequenceOf } from './messages.ts';
  import MachineMenu from './MachineMenu.svelte';
  import Now from './Now.svelte';
  import type { StageProps } from './panel.ts';
  import { recorder } from './recorder.svelte.ts';
  import { reportsOf } from './reports.ts';
  import Scenes from './Scenes.svelte';
  import Playback from './Playback.svelte';
  import './stage.css';
  import { SCENES } from './tour.ts';

  let { onclose }: StageProps = $props();

  const chat = getChat();
  const player: Player = new Player(SCENES, () => {
    showing = player.showing;
    offered = player.offered;
    aside = null;
    menu = null;
    query = null;
    game = player.showing.kind === 'game' ? game : ONE_LIAR;
  });
  let showing = $state.raw(player.showing);
  let offered = $state.raw(player.offered);
  let game = $state.raw(ONE_LIAR);
  let menu = $state<number | null>(null);
  /** Feedback on the user's last action. It replaces the regular status notice. */
  let aside = $state.raw<Notice | null>(null);
  /**
   * Finds the replay that the user opened the Stage to see. Its events may arrive shortly after the
   * Stage opens.
   */
  let query = $state.raw<(() => Story | undefined) | null>(null);
  /** The notice for a trace file that the user dropped on the Stage. */
  let dropped = $state.raw<Notice | null>(null);
  /** A made-up answer that plays if its message turns out to be the user's own. */
  let unclaimed = $state.raw<Story | null>(null);
  let back = $state<number | null>(null);
  let region = $state<HTMLElement>();
  /** The story of each replay that began by itself, and so claims to show the present. */
  const announced = new WeakMap<Film, Story>();

  let isConnected = $derived(!chat.cluster.isCutOff);
  /** Without a connection, the last known states of the replicas are not shown. */
  let facts = $derived({ ...factsOf(chat), back, ...(!isConnected && { machines: [] }) });
  let notice = $derived(aside ?? (isConnected || demo.replacing !== null ? noticeOf(facts) : outageNotice()));
  let footer = $derived(footerOf(facts));
  let scene = $derived('scene' in showing ? showing.scene : null);
  let isReplay = $derived(showing.kind === 'film' && scene === null);
  let ariaLabel = $derived(
    showing.kind === 'film'
      ? showing.film.steps[showing.at]
      : showing.kind === 'game'
        ? outcomeOf(game)
        : showing.kind === 'now'
          ? notice
          : null,
  );

  onMount(() => {
    recorder.onnews = announce;
    return () => {
      recorder.onnews = null;
      player.stop();
    };
  });

  // A lie that has ended gives way to the live view, which says what has taken its place.
  $effect(() => {
    const reports = reportsOf(chat.cluster);
    const isOutdated = (film: Film) => {
      const story = announced.get(film);
      return story !== undefined && !isCurrent(story, reports);
    };
    untrack(() => player.retract(isOutdated));
  });

  // The `aside` and the notice that a replica is back online last until the next message or the
  // next change of a replica's state.
  let situation = $derived(
    [chat.rooms.current?.items.length, ...facts.machines.map(({ state, behaviour }) => state + behaviour)].join(),
  );
  let before = untrack(() => facts.machines);
  $effect(() => {
    void situation;
    untrack(() => {
      const { machines } = facts;
      // If all replicas seemed offline, it was the web app that had lost its connection.
      const wasOffline = (id: number) => before[id]?.state === 'away' && before.some(({ state }) => state !== 'away');
      back = machines.find(({ id, state }) => state === 'here' && wasOffline(id))?.id ?? null;
      before = machines;
      aside = null;
    });
  });

  // Handle links from the chat: from a message's proof, the status line or the list of machines.
  $effect(() => {
    const { scene: wanted, line: proven } = view;
    untrack(() => {
      const line = proven ?? (wanted === 'agree' ? chat.agreed : null);
      if (line !== null) {
        player.backToLive();
        // Skip view changes. They have the same position as the first block after them, and that
        // block's replay is the one to show.
        const isOfLine = ({ kind, place }: Story) => kind !== 'dies' && place === sequenceOf(chat, line);
        query = () => [...recorder.news, ...recorder.plain].find(isOfLine);
        aside = {
          what: 'The votes on this message were not recorded.',
          reason: 'The web app records votes only while it is open. Press “Begin” to see an example.',
          actions: [],
        };
      } else if (wanted === 'votes' && facts.machines.some(isLiar)) {
        // The latest votes may be from before the lie, or lack the liar. Until the lie is recorded,
        // the live view announces it.
        player.backToLive();
        query = () => currentLie(facts);
      } else if (wanted === 'votes') {
        showLatestVotes();
      } else if (wanted !== null) {
        player.backToLive();
        query = () => (wanted === 'lies' ? recorder.news.find(isAboutVotes) : facts.latest);
      }
      view.scene = null;
      view.line = null;
      demo.news = null;
    });
  });

  $effect(() => {
    const story = query?.();
    untrack(() => story && player.replay(filmOf(story)));
  });

  // The trace may arrive before the message that it is about.
  $effect(() => {
    const story = unclaimed;
    if (story !== null && facts.latest === story && facts.ownPlaces.includes(story.place)) {
      untrack(() => announce(story));
    }
  });

  function outageNotice(): Notice {
    const { ariaLabel = 'Connecting to the machines', advice = '' } = chat.cluster.shown?.outage ?? {};
    return { what: `${ariaLabel}.`, reason: `${advice} You can still watch the scenes below.`.trim(), actions: [] };
  }

  /** A liar makes up an answer for every block. After the first, only the user's own ones play. */
  function announce(story: Story) {
    const reports = reportsOf(chat.cluster);
    const isEarlier = (other: Story) => other !== story && other.kind === 'made' && isCurrent(other, reports);
    const isRepeated = story.kind === 'made' && recorder.news.some(isEarlier) && !facts.ownPlaces.includes(story.place);
    unclaimed = isRepeated ? story : null;
    if (isRepeated) {
      return;
    }
    const film = filmOf(story);
    announced.set(film, story);
    player.announce(film);
  }

  /** Replays the votes on the room's latest recorded message, or else plays the first scene. */
  function showLatestVotes() {
    const story = [...recorder.news, ...recorder.plain]
      .filter((one) => isAboutVotes(one) && messageAt(chat, one.place) !== null)
      .sort((a, b) => b.place - a.place)[0];
    if (story === undefined) {
      player.openScene(0);
      player.toggle();
    } else {
      player.replay(filmOf(story));
    }
  }

  function filmOf(story: Story): Film {
    const line = messageAt(chat, story.place);
    const { agreed } = chat;
    const known = { line, waitedMs: agreed?.room === line?.room && agreed?.index === line?.index ? agreed?.tookMs : undefined };
    const subject = story.kind === 'agree' ? `${line?.isMine === true ? 'your' : 'a'} message at ` : '';
    const how = story.kind === 'made' ? 'the machines’ answers' : 'slowed down';
    return replay(story, 'Replay', `${subject}${clock(story.atUs)}, ${how}`, known);
  }

  async function applyBehaviour(id: number, behaviour: string) {
    menu = null;
    aside = null;
    query = null;
    const reason = await setReplicaBehaviour(chat, id, behaviour);
    aside = reason === '' ? null : { what: 'That did not work.', reason: `${escapeName(reason)}.`, actions: [] };
  }

  function act(action: Action) {
    if (action.kind === 'replay') {
      player.replay(filmOf(action.story));
    } else if (action.kind === 'show') {
      player.replay(action.film);
    } else if (action.kind === 'tell') {
      player.backToLive();
      void applyBehaviour(action.id, action.behaviour);
    } else if (action.kind === 'why-three') {
      player.openScene(SCENES.length - 1);
    } else if (chat.rooms.current !== null) {
      sendText(chat, chat.rooms.current, SAMPLE_MESSAGE);
    }
  }

  /**
   * Plays the first replay in a dropped trace file. The live view lists all of its replays
   * afterwards.
   */
  async function drop(event: DragEvent) {
    event.preventDefault();
    // Otherwise the chat would treat the dropped file as an attachment.
    event.stopPropagation();
    const file = event.dataTransfer?.files[0];
    if (file !== undefined) {
      dropped = await noticeOfTrace(file);
      player.backToLive();
      dropped.actions.slice(0, 1).forEach(act);
    }
  }

  const isOnStage = (target: EventTarget | null) => target instanceof Node && region?.parentElement?.contains(target) === true;

  function keyed(event: KeyboardEvent) {
    const { key, target } = event;
    const isHere = target === document.body || isOnStage(target);
    if (!isHere || event.defaultPrevented || event.altKey || event.metaKey || document.querySelector('dialog[open]') !== null) {
      return;
    }
    if (key === 'Escape' && showing.kind === 'now') {
      onclose();
    } else if (key === 'Escape') {
      player.backToLive();
    } else if (key === 'ArrowLeft' || key === 'ArrowRight') {
      player.stepBy(key === 'ArrowLeft' ? -1 : 1);
    } else if (key === ' ' && showing.kind === 'film' && !(target instanceof HTMLButtonElement)) {
      event.preventDefault();
      player.toggle();
    }
  }

  // A button may disappear after it is pressed. In that case, keep the keyboard focus on the Stage.
  let focused: EventTarget | null = null;
  $effect(() => {
    void [showing, menu, notice, footer];
    const isGone = focused instanceof Element && (!focused.isConnected || focused.matches(':disabled'));
    if (isGone && [document.body, focused].includes(document.activeElement)) {
      region?.focus({ preventScroll: true });
    }
  });

  // Scroll to the top whenever the scene changes.
  let kind = $derived(`${showing.kind} ${scene}`);
  $effect(() => {
    void kind;
    region?.scrollTo(0, 0);
  });
</script>

<svelte:window onkeydown={keyed} onfocusin={({ target }) => (focused = isOnStage(target) ? target : null)} />
<div class="bar stage-bar">
  <h2>Stage</h2>
  {#if showing.kind !== 'now'}
    {#if offered !== null}
      <button class="link" onclick={() => offered && player.replay(offered)}>New replay</button>
    {/if}
    {#if isReplay}<button class="link" onclick={() => player.openScene(0)}>Guided tour</button>{/if}
    <button class="link" onclick={() => player.backToLive()}>Back to live</button>
  {/if}
  <button class="icon" aria-label="Close the Stage" onclick={onclose}><Icon name="x" /></button>
</div>
<p class="sr" role="status">{ariaLabel?.what} {ariaLabel?.reason}</p>
<!-- svelte-ignore a11y_no_noninteractive_tabindex -->
<div
  class="scroll boards"
  tabindex="0"
  role="region"
  aria-label="What the machines tell each other"
  bind:this={region}
  ondragover={(event) => event.preventDefault()}
  ondrop={drop}
>
  <!-- On a phone the Stage covers the status line. -->
  {#if demo.restart !== null}<div class="phone t13" role="status"><Restart /></div>{/if}
  {#if showing.kind === 'now'}
    <Now
      {facts}
      notices={dropped === null ? [notice] : [notice, dropped]}
      bind:menu
      onact={act}
      onscene={(scene) => player.openScene(scene)}
    />
  {:else}
    <!-- The tour is not about this chat, so the chat's status would contradict its scenes. -->
    {#if isReplay}
      <div class="now-line beside">
        <b class="live">Your chat now</b>
        <StatusIcon marks={facts.machines.map((one) => (isLiar(one) ? 'lies' : one.state === 'here' ? 'agrees' : 'away'))} />
        <span class="grow">
          {isConnected ? shortStatus(facts.machines) : (chat.cluster.shown?.outage?.label ?? 'Connecting')}
        </span>
      </div>
    {/if}
    {#if showing.kind === 'film'}
      <Playback
        screening={showing}
        {player}
        title={facts.latest !== undefined && announced.get(showing.film) === facts.latest ? 'Just now' : showing.film.title}
        onward={scene === null ? 'Back to live' : scene === SCENES.length - 1 ? 'Next steps' : 'Next scene'}
      />
    {:else if showing.kind === 'game'}
      <Game title={titleOf(SCENES, showing.scene)} bind:game onnext={() => player.next()} />
    {:else}
      <NextSteps />
    {/if}
    {#if scene !== null}<Scenes current={scene} onopen={(scene) => player.openScene(scene)} />{/if}
  {/if}
</div>
<!-- Only a desktop has room for the next lie below the replay of the last one. -->
{#if isConnected && (showing.kind === 'now' || (isReplay && facts.machines.some(isLiar)))}
  <div class={['try', { wide: isReplay }]}>
    <span class="t13 dim">{footer.text}</span>
    {#each footer.actions as action (action.label)}
      <button class="btn small" onclick={() => act(action)}>{action.label}</button>
    {/each}
  </div>
{/if}
{#if menu !== null}
  {const id = $derived(menu)}
  <MachineMenu {id} onchoose={(behaviour) => applyBehaviour(id, behaviour)} onclose={() => (menu = null)} />
{/if}
