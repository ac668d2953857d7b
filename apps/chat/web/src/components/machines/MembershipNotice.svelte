<script lang="ts">
  import { NO_REPLICA_ID, placeIn } from 'outvote-client/verify';
  import { midSentence } from '../../lib/committee/machine-names.ts';
  import { fullTime } from '../../lib/text/times.ts';
  import { getChat } from '../../state/context.ts';
  import { view } from '../../state/view.svelte.ts';

  /** Reports the latest membership change, a fork, or the removal of this replica. */
  const chat = getChat();
  const { cluster, committee, committeeFollower } = chat;
  const NEWS_US = 7 * 24 * 3_600e6;

  const ERASE =
    'Do not erase the removed machine’s disk yet, because it may hold its owner’s only chat key. ' +
    'Everyone who opened the chat at its address must first move to another machine or save a recovery code, ' +
    'or they will lose their account.';

  let last = $derived(committee.past.slice(-1).find(({ timeUs }) => Date.now() * 1_000 - Number(timeUs) < NEWS_US));
  let joined = $derived(
    committee.members.flatMap((_, id) => (last && placeIn(last.committee, committee, id) === NO_REPLICA_ID ? id : [])),
  );
  let gone = $derived(last === undefined ? 0 : last.committee.n + joined.length - committee.n);
  let what = $derived.by(() => {
    const names = joined.map((id, at) => (at === 0 ? cluster.nameOf(id) : midSentence(cluster.nameOf(id)))).join(' and ');
    // A demo's new machine gets the number of the one that it replaces.
    const replaced = committee.demo ? (joined.length === 1 ? 'was replaced' : 'were replaced') : 'took over';
    return joined.length === 0 ? 'The machines changed' : `${names} ${gone > 0 ? replaced : 'joined'}`;
  });

  function move() {
    view.isAskingMachines = false;
    view.dialog = { kind: 'move' };
  }
</script>

{#if committeeFollower.fork !== null}
  {const { committee: ended, signedBoth } = $derived(committeeFollower.fork)}
  <p class="t13 about bad">
    Two conflicting changes to the list of machines were both signed, so more machines are lying than can be outvoted. These
    machines signed both:
    {signedBoth.map((id) => midSentence(cluster.nameOf(placeIn(committee, ended, id)))).join(', ')}. Ask the owners which machines
    are theirs.
  </p>
{:else if committeeFollower.hasLeft}
  <p class="t13 about">
    The machine that serves this page has left the chat. Your browser keeps your key for this address only, so <b>
      you will lose your account and your private rooms when this address stops working
    </b>, unless you move now, have another device or have a recovery code.
  </p>
{:else if last !== undefined}
  <p class="t13 about">
    {what}, {fullTime(Number(last.timeUs))}.
    {gone > 0 && chat.ownMachine !== null && !committee.demo ? ERASE : ''}
  </p>
{/if}
{#if chat.hasDevices && committeeFollower.fork === null && (committeeFollower.hasLeft || cluster.shown?.isOwnSilent === true)}
  <p class="t13 about">
    {committeeFollower.hasLeft ? '' : 'The machine at this address is not responding, so you are connected through another one.'}
    <button class="link t13" onclick={move}>Move to another machine</button>
  </p>
{/if}
