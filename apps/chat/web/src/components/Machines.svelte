<script lang="ts">
  import { BEHAVIOURS, MORE_BEHAVIOURS } from '../lib/status/behaviours.ts';
  import { escapeName } from '../lib/text/escape.ts';
  import { describeFaultTolerance } from '../lib/status/guarantees.ts';
  import { midSentence } from '../lib/committee/machine-names.ts';
  import { clock, fullDate, machineTime } from '../lib/text/times.ts';
  import { isLying, markOf } from '../lib/status/trust.ts';
  import { capital, number } from '../lib/text/english.ts';
  import { changesOf } from '../state/changes.svelte.ts';
  import { getChat } from '../state/context.ts';
  import { demo } from '../state/demo.svelte.ts';
  import { stateOfMachine, titleOfChange, describeFaultOrigin } from '../state/machines.ts';
  import { setReplicaBehaviour } from '../state/behaviours.ts';
  import { view } from '../state/view.svelte.ts';
  import Dialog from './Dialog.svelte';
  import Icon from './Icon.svelte';
  import MembershipNotice from './machines/MembershipNotice.svelte';
  import StatusIcon from './StatusIcon.svelte';
  import StartOver from './StartOver.svelte';

  const chat = getChat();

  /**
   * The list of replicas: a popover below the status chip, or a dialog if opened from the profile.
   */
  let { isDialog = false }: { isDialog?: boolean } = $props();
  const { cluster, committee } = chat;
  const changes = changesOf(chat);
  let isHost = $derived(committee.demo || chat.ownMachine !== null);
  let replicas = $derived([...(cluster.status?.replicas ?? [])].sort((a, b) => a.id - b.id));
  let agreeing = $derived(cluster.sides.filter((side) => side === 'agrees').length);
  let chosen = $state<number | null>(null);
  let isMore = $state(false);
  /**
   * Why a request was refused, and which replicas were faulty at the time. The error is hidden once
   * the faulty replicas change.
   */
  let refused = $state.raw({ reason: '', broken: '' });
  let broken = $derived(cluster.broken.map(({ id, behaviour }) => `${id} ${behaviour}`).join());
  let answer = $derived(refused.broken === broken ? refused.reason : '');
  let isAlone = $derived(
    chat.replicas.origins.filter(({ id }) => id === cluster.me || cluster.isAtOwnAddress(id)).length < committee.weak,
  );
  const addressOf = (id: number) =>
    id === cluster.me ? location.host : chat.replicas.origins.find((origin) => origin.id === id)?.url.split('/')[2];

  let lost = $derived(committee.demo ? replicas.filter((replica) => cluster.isLost(replica)) : []);

  let outage = $derived(cluster.shown?.outage);
  let title = $derived(
    cluster.isCutOff
      ? (outage?.ariaLabel ?? 'Connecting')
      : agreeing === committee.n
        ? `${capital(committee.n)} machine${committee.n === 1 ? ' runs' : 's run'} this chat`
        : `${capital(agreeing)} of ${number(committee.n)} machines ${cluster.sides.every((side) => side === 'agrees' || side === 'away') ? 'are online' : 'agree'}`,
  );
  let about = $derived.by(() => {
    const { n, quorum } = committee;
    if (cluster.isCutOff) {
      return outage?.advice ?? 'The state of the machines is not known yet.';
    }
    if (agreeing === n || (committee.mode === 'federated' && cluster.sides.includes('lies'))) {
      return describeFaultTolerance(committee);
    }
    if (agreeing > quorum) {
      return 'That is more than enough, so the chat keeps working.';
    }
    return agreeing === quorum
      ? 'That is enough for the chat to work. If one more fails, new messages will have to wait.'
      : `New messages wait until ${number(quorum)} machines agree. Earlier messages are safe.`;
  });

  async function ask(id: number, behaviour: string) {
    refused = { reason: '', broken };
    const reason = await setReplicaBehaviour(chat, id, behaviour);
    refused = { reason, broken };
  }

  async function makeHonest(id: number) {
    chosen = null;
    await ask(id, 'honest');
  }

  async function applyBehaviour(behaviour: string) {
    if (chosen !== null) {
      const id = chosen;
      // Close the menu, so that the user can see the result.
      chosen = null;
      isMore = false;
      await ask(id, behaviour);
    }
  }

  function show(dialog: typeof view.dialog) {
    view.isAskingMachines = false;
    view.dialog = dialog;
  }

  function seeThemVote() {
    view.dismiss();
    // On a phone the Stage is a sheet over a room, so a room must be open.
    if (view.isAtList && chat.rooms.current !== null) {
      chat.open(chat.rooms.current.name);
    }
    view.open('stage', 'votes');
  }

  function keyed(event: KeyboardEvent) {
    if (event.key === 'Escape' && document.querySelector('dialog[open]') === null) {
      // Close only this popover, and leave the panel below it open.
      event.stopPropagation();
      view.isAskingMachines = false;
      document.querySelector<HTMLElement>('.chip')?.focus();
    }
  }

  function pressed({ target }: PointerEvent) {
    const isElsewhere = target instanceof Element && target.closest('.machines, .chip, dialog') === null;
    view.isAskingMachines &&= !isElsewhere;
  }
</script>

<svelte:window onkeydowncapture={keyed} onpointerdown={pressed} />
{#if isDialog}
  <Dialog {title}><div class="machines">{@render list()}</div></Dialog>
{:else}
  <div class="pop machines" role="dialog" aria-label={title} tabindex="-1"><b>{title}</b>{@render list()}</div>
{/if}

{#snippet list()}
  <p class="t13 dim about">{about}</p>
  <ul class="rows" hidden={cluster.isCutOff}>
    {#each replicas as replica (replica.id)}
      {const side = $derived(cluster.side(replica))}
      <li data-replica={replica.id} data-side={side}>
        <StatusIcon marks={[markOf(side)]} size={9} />
        <span class="grow t13">
          {cluster.nameOf(replica.id)}<small class="t12 dim">{describeFaultOrigin(chat, replica)}</small>
        </span>
        <span class={['t13', side === 'lies' ? 'bad' : 'dim']}>{stateOfMachine(chat, replica, side)}</span>
        {#if lost.includes(replica) || demo.replacing === replica.id}{:else if committee.demo && isLying(replica)}
          <button
            class="link t13"
            aria-label="Fix it: {midSentence(cluster.nameOf(replica.id))}"
            onclick={() => makeHonest(replica.id)}
          >
            Fix it
          </button>
        {:else if committee.demo}
          <button
            class="link t13"
            aria-expanded={chosen === replica.id}
            aria-label="Break it: {midSentence(cluster.nameOf(replica.id))}"
            onclick={() => {
              chosen = chosen === replica.id ? null : replica.id;
              refused = { reason: '', broken };
            }}
          >
            Break it
          </button>
        {:else if changes.isOwner}
          <button
            class="link t13"
            aria-label="Replace it: {midSentence(cluster.nameOf(replica.id))}"
            onclick={() => show({ kind: 'replace', leave: replica.id })}
          >
            Replace it
          </button>
        {/if}
      </li>
      {#if chosen === replica.id}
        <li class="choice">
          <div class="menu" role="group" aria-label="{cluster.nameOf(replica.id)} should">
            <div class="h">{cluster.nameOf(replica.id)} should</div>
            {#each isMore ? [...BEHAVIOURS, ...MORE_BEHAVIOURS] : BEHAVIOURS as { name, does, about: what } (name)}
              <button class={{ now: replica.behaviour === name }} title={name} onclick={() => applyBehaviour(name)}>
                {does}<span>{what}</span>
              </button>
            {/each}
            {#if !isMore}<button onclick={() => (isMore = true)}>More</button>{/if}
          </div>
        </li>
      {/if}
    {/each}
  </ul>
  <MembershipNotice />
  {#each changes.open as change, at (at)}<p class="t13 about">
      {titleOfChange(chat, change)}.
      {changes.delayOf(change) || `It has ${change.approvedBy.length} of the ${committee.quorum} approvals that it needs.`}
      <button class="link t13" onclick={() => show({ kind: 'change', id: change.id })}>See the change</button>
    </p>{/each}
  <p class="t13" role="status">{answer === '' ? '' : `${escapeName(answer)}.`}</p>
  {#each lost as { id } (id)}<p class="t13 about">
      {cluster.nameOf(id)}
      {cluster.evidence.some(({ check }) => check.accused === id)
        ? 'signed two conflicting versions of the chat’s history, so it'
        : ''}
      is permanently excluded from confirming messages.
      {#if chat.hasStage && demo.replacing === null}
        <button class="link t13" onclick={() => makeHonest(id)}>
          Replace {midSentence(cluster.nameOf(id))} and keep all messages
        </button>
      {/if}
    </p>{/each}
  {#if answer !== '' || lost.length > 0}<StartOver />{/if}
  {#if cluster.status?.clocks_agree === false}<p class="t13 about">
      The clocks of the machines differ, and no majority agrees on the time. {isHost
        ? 'Turn on automatic time (NTP) on every machine.'
        : ''}
    </p>{/if}
  {#if cluster.datedUs !== null}<p class="t13 about">
      New messages are dated {fullDate(cluster.datedUs)}, because the machines’ clocks were once set that far ahead. Messages are
      still in the right order, and their dates will be correct again after that time.
    </p>{/if}
  {#if isAlone && isHost}<p class="t13 about">
      This page can reach only one machine. That machine cannot invent messages, and you would be told if it withheld any.
    </p>{/if}
  <details>
    <summary><Icon name="next" small />Details</summary>
    <dl>
      {#each replicas as replica (replica.id)}
        {const lag = $derived(cluster.lag(replica))}
        <dt>{cluster.nameOf(replica.id)}</dt>
        <dd data-facts={replica.id}>
          {replica.leader ? 'leader, ' : ''}view {replica.view}, {lag === 0
            ? 'up to date'
            : `${lag} behind`}{replica.behaviour === '' ? '' : `, ${escapeName(replica.behaviour)}`}
          {#each cluster.caught[replica.id] ?? [] as reason (reason)}<br /><span class="bad">
              Caught sending false data, which was ignored: {escapeName(reason)}.
            </span>{/each}
        </dd>
      {/each}
      {#each cluster.unattributed as { replica, reason } (`${replica} ${reason}`)}
        <dt>{addressOf(replica) ?? 'A former machine'}</dt>
        <dd class="bad" data-address>
          An unidentified server at this address sent false data, which was ignored. Reason: {escapeName(reason)}.
        </dd>
      {/each}
      {#each cluster.recentEvents as one (one)}
        <dt><time datetime={machineTime(one.atMs * 1_000)}>{clock(one.atMs * 1_000)}</time></dt>
        <dd>{escapeName(one.text)}</dd>
      {/each}
    </dl>
  </details>
  <div class="ends">
    {#each cluster.evidence.slice(0, 1) as { reported: evidence } (evidence.id)}
      <button class="btn small" onclick={() => (view.dialog = { kind: 'evidence', id: evidence.id })}>See the evidence</button>
    {/each}
    {#if chat.hasStage}<button class="btn small" onclick={seeThemVote}>See them vote</button>{/if}
  </div>
{/snippet}
