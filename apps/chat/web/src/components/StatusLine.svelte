<script lang="ts">
  import { midSentence } from '../lib/committee/machine-names.ts';
  import { OFFLINE } from '../lib/status/trust.ts';
  import { capital } from '../lib/text/english.ts';
  import { getChat } from '../state/context.ts';
  import { demo } from '../state/demo.svelte.ts';
  import { lazy } from '../state/lazy.svelte.ts';
  import type { Room } from '../state/room.svelte.ts';
  import { view } from '../state/view.svelte.ts';
  import Icon from './Icon.svelte';
  import OfflineLabel from './OfflineLabel.svelte';

  const chat = getChat();

  /** A single line of status text. Its space is always reserved, so the layout does not shift. */
  let { room }: { room: Room } = $props();
  const { cluster } = chat;
  let shown = $derived(cluster.shown);
  let isTrusting = $derived(chat.committee.mode === 'federated');
  let isDemo = $derived(chat.committee.demo);
  let lying = $derived(shown?.marks.filter((mark) => mark === 'lies').length ?? 0);
  /**
   * The name of the replica that supplies the status while the web app's own replica is
   * unreachable.
   */
  let other = $derived(
    cluster.reporter === null || cluster.reporter.id === cluster.me || !cluster.isAtOwnAddress(cluster.reporter.id)
      ? 'another machine'
      : midSentence(cluster.nameOf(cluster.reporter.id)),
  );
  /**
   * In a demo, the user's first committed message, as long as it is the room's latest message and
   * no other message is pending or rejected.
   */
  let first = $derived.by(() => {
    const { agreed } = chat;
    const isLatest =
      agreed?.room === room.name &&
      agreed.index === room.items.at(-1)?.index &&
      !chat.sender.waiting.some((one) => one.room === room.name);
    return isDemo && agreed?.isFirst === true && isLatest ? agreed : null;
  });
  /** The latest replica that this web app itself caught lying, with the reasons. */
  let caught = $derived(Object.entries(cluster.caught).findLast(([, reasons]) => reasons.length > 0));

  function showEvidence() {
    if (cluster.noticed !== null) {
      view.dialog = { kind: 'evidence', id: cluster.noticed.id };
      cluster.noticed = null;
    }
  }
</script>

<div class="slot" role="status">
  {#if room.savedMs !== null && chat.committeeFollower.fork === null}
    <OfflineLabel savedMs={room.savedMs} />
    <span class="desk">What you write will be sent later.</span>
  {:else if demo.restart !== null && lazy.parts !== null}
    <lazy.parts.Restart />
  {:else if chat.committeeFollower.fork !== null}
    <span class="desk">The machines contradict each other about which of them run the chat. Neither version is trusted.</span>
    <span class="phone">The machines contradict each other.</span>
    <button class="link" onclick={() => (view.isAskingMachines = true)}>Details</button>
  {:else if chat.committeeFollower.hasLeft}
    <span class="desk">The machine at this address has left the chat.</span>
    <span class="phone">This address will stop working.</span>
    <button class="link" onclick={() => (view.dialog = { kind: 'move' })}>Move to another machine</button>
  {:else if shown?.outage === OFFLINE}
    <Icon name="off" small />Offline. What you write will be sent later.
  {:else if shown?.outage}
    <Icon name="off" small /><span>{shown.outage.ariaLabel}.</span>
    <span class="desk">What you write will be sent later.</span>
  {:else if chat.isUpgrading}
    <Icon name="clock" small />This chat is upgrading.
    <span class="desk">What you write will be sent afterwards.</span>
  {:else if cluster.isConnecting}
    Connecting …
  {:else if chat.rooms.isBehind || (room.error !== '' && !room.isClosed)}
    <span class="desk">The latest messages cannot be verified right now, so some may be missing.</span>
    <span class="phone">New messages may be missing.</span>
  {:else if shown?.isOwnSilent === true && cluster.serving !== null && (isDemo || chat.ownMachine === cluster.serving)}
    <span class="desk">
      {cluster.nameOf(cluster.me)}{isDemo ? ', which served this page,' : ''} is not responding. You are now connected to {other},
      and no messages are missing.
    </span>
    <span class="phone">Now connected to {other}.</span>
    <button class="link" onclick={() => (view.isAskingMachines = true)}>Details</button>
  {:else if shown !== null && lying > chat.committee.f}
    <span class="desk">{shown.trust.ariaLabel}.</span>
    <span class="phone">{shown.trust.short}: others may see different messages.</span>
    <button class="link" onclick={() => (view.isAskingMachines = true)}>Details</button>
  {:else if cluster.noticed !== null}
    <span class="desk">
      One machine sent conflicting versions of a message, and was {isTrusting ? 'not stopped' : 'outvoted'}.
    </span>
    <span class="phone">One machine lied, and was {isTrusting ? 'not stopped' : 'outvoted'}.</span>
    {#if chat.hasStage}
      <button class="link" onclick={() => view.open('stage', 'lies')}>Watch the replay</button>
    {:else}
      <button class="link" onclick={showEvidence}>See both signatures</button>
    {/if}
  {:else if caught !== undefined}
    <span>{cluster.nameOf(Number(caught[0]))} sent false data. The other machines corrected it.</span>
    <button class="link" onclick={() => (view.isAskingMachines = true)}>Details</button>
  {:else if cluster.unattributed.length > 0}
    <span>A server sent false data, which was ignored.</span>
    <button class="link" onclick={() => (view.isAskingMachines = true)}>Details</button>
  {:else if chat.encryption.ownKey.keyWarning !== null && lazy.parts !== null}
    <lazy.parts.CopiedKeyWarning />
  {:else if demo.news !== null}
    <span>{demo.news}</span>
    <button class="link" onclick={() => view.open('stage', 'news')}>Watch the replay</button>
  {:else if first !== null}
    <span class="desk">
      {capital(first.by)} machine{first.by === 1 ? '' : 's'} agreed on your message, {first.tookMs} ms after you sent it.
    </span>
    <span class="phone">Confirmed in {first.tookMs} ms.</span>
    {#if chat.hasStage}<button class="link" onclick={() => view.open('stage', 'agree')}>Watch the replay</button>{/if}
  {:else if lazy.parts !== null}
    <lazy.parts.Offers {room} />
  {/if}
</div>
