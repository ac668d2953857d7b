<script lang="ts">
  import { NO_PLACE, placeIn } from '../../lib/borders.ts';
  import { within } from '../../lib/machine-names.ts';
  import { originsIn } from '../../lib/replicas.ts';
  import { fullTime } from '../../lib/times.ts';
  import { getChat } from '../../state/context.ts';

  /** The latest change of the members, a fork, or this machine's leaving. */
  const chat = getChat();
  const { cluster, committee, following } = chat;
  const NEWS_US = 7 * 24 * 3_600e6;

  let last = $derived(committee.past.slice(-1).find(({ timeUs }) => Date.now() * 1_000 - Number(timeUs) < NEWS_US));
  let came = $derived(
    committee.members.flatMap((_, id) => (last && placeIn(last.committee, committee, id) === NO_PLACE ? id : [])),
  );
  let gone = $derived(last === undefined ? 0 : last.committee.n + came.length - committee.n);
  let what = $derived(
    came.length === 0
      ? 'The machines changed'
      : `${came.map((id, at) => (at === 0 ? cluster.nameOf(id) : within(cluster.nameOf(id)))).join(' and ')} ${gone > 0 ? 'took over' : 'joined'}`,
  );
  let pages = $derived(originsIn(chat.description).filter(({ url }) => url.startsWith('http://')));
</script>

{#if following.fork !== null}
  {@const { committee: ended, signedBoth } = following.fork}
  <p class="t13 about bad">
    Two different changes of the machines are both signed, so more keys lie than can be outvoted. These signed both:
    {signedBoth.map((id) => within(cluster.nameOf(placeIn(committee, ended, id)))).join(', ')}. Ask the owners which machines are
    theirs.
  </p>
{:else if following.hasLeft}
  <p class="t13 about">
    This page’s machine keeps the chat no more, and this page ends when it is switched off. Before that, add a device in your
    profile, or save your recovery code, and go on at another machine:
    {#each pages as { id, url } (id)}<br /><a href={url} target="_blank" rel="noreferrer">{cluster.nameOf(id)}</a>{/each}
  </p>
{:else if last !== undefined}
  <p class="t13 about">
    {what}, {fullTime(Number(last.timeUs))}.
    {gone > 0 && chat.ownMachine !== null ? 'The disk of a machine that has left should be erased.' : ''}
  </p>
{/if}
