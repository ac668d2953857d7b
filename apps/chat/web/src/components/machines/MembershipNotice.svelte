<script lang="ts">
  import { NO_REPLICA_ID, placeIn } from '../../lib/current-committee.ts';
  import { baseUrl } from '../../lib/base-url.ts';
  import { midSentence } from '../../lib/machine-names.ts';
  import { originsIn, reachableFrom } from '../../lib/replicas.ts';
  import { fullTime } from '../../lib/times.ts';
  import { getChat } from '../../state/context.ts';

  /** Reports the latest membership change, a fork, or the removal of this replica. */
  const chat = getChat();
  const { cluster, committee, committeeFollower } = chat;
  const NEWS_US = 7 * 24 * 3_600e6;

  const ERASE =
    'The disk of a machine that has left should be erased, but not yet: its directory may hold its owner’s only chat key, ' +
    'and browser keys only work at its address. Everyone who used it must first link a device at another address or save a recovery code, ' +
    'or they will lose their account.';

  let last = $derived(committee.past.slice(-1).find(({ timeUs }) => Date.now() * 1_000 - Number(timeUs) < NEWS_US));
  let joined = $derived(
    committee.members.flatMap((_, id) => (last && placeIn(last.committee, committee, id) === NO_REPLICA_ID ? id : [])),
  );
  let gone = $derived(last === undefined ? 0 : last.committee.n + joined.length - committee.n);
  let what = $derived(
    joined.length === 0
      ? 'The machines changed'
      : `${joined.map((id, at) => (at === 0 ? cluster.nameOf(id) : midSentence(cluster.nameOf(id)))).join(' and ')} ${gone > 0 ? 'took over' : 'joined'}`,
  );
  let pages = $derived(reachableFrom(baseUrl(), originsIn(chat.description)));
</script>

{#if committeeFollower.fork !== null}
  {@const { committee: ended, signedBoth } = committeeFollower.fork}
  <p class="t13 about bad">
    Two conflicting changes to the list of machines were both signed, so more machines are lying than can be outvoted. These
    machines signed both:
    {signedBoth.map((id) => midSentence(cluster.nameOf(placeIn(committee, ended, id)))).join(', ')}. Ask the owners which machines
    are theirs.
  </p>
{:else if committeeFollower.hasLeft}
  <p class="t13 about">
    The machine that serves this page has left the chat. Your browser keeps your key for this address only, so
    <b>you will lose your account and your private rooms when the machine is switched off</b>, unless you have another device or a
    recovery code. Open your profile now to link a device or save a recovery code, then continue at another machine{pages.length >
    0
      ? ':'
      : '.'}
    {#each pages as { id, url } (id)}<br /><a href={url} target="_blank" rel="noreferrer">{cluster.nameOf(id)}</a>{/each}
  </p>
{:else if last !== undefined}
  <p class="t13 about">
    {what}, {fullTime(Number(last.timeUs))}.
    {gone > 0 && chat.ownMachine !== null ? ERASE : ''}
  </p>
{/if}
