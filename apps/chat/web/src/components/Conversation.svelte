<script lang="ts">
  import { until } from '../lib/chat/restrictions.ts';
  import { isChipShown } from '../lib/status/trust.ts';
  import { plural, sentence } from '../lib/text/english.ts';
  import { escapeName } from '../lib/text/escape.ts';
  import { getChat } from '../state/context.ts';
  import { lazy } from '../state/lazy.svelte.ts';
  import { now } from '../state/now.svelte.ts';
  import type { Room } from '../state/room.svelte.ts';
  import { titleByName } from '../state/titles.ts';
  import { view } from '../state/view.svelte.ts';
  import Composer from './Composer.svelte';
  import Icon from './Icon.svelte';
  import StatusIcon from './StatusIcon.svelte';
  import Messages from './Messages.svelte';
  import PersonName from './PersonName.svelte';
  import StatusLine from './StatusLine.svelte';

  const chat = getChat();

  let { room, unreadElsewhere }: { room: Room; unreadElsewhere: number } = $props();
  /** The numeric codes of the room changes "mute" and "ban". */
  const SILENCING = [4, 5];
  let messages = $state<Messages | null>(null);
  let composer = $state<Composer | null>(null);
  let info = $derived(chat.rooms.info(room.name));
  let title = $derived(titleByName(chat, room.name));
  let shown = $derived(chat.cluster.shown);
  let hasChip = $derived(
    view.isAskingMachines ||
      (shown === null
        ? chat.committee.demo
        : isChipShown(shown.trust, shown.marks, chat.committee.demo, chat.ownMachine !== null)),
  );
  /** The user's mute or ban in this room: when it ends, and whether it is a ban. */
  let silenced = $derived.by(() => {
    const latest = room.entries.recent.findLast(
      (item) => item.kind === 'change' && SILENCING.includes(item.change) && item.person === chat.me,
    );
    return latest?.kind === 'change' && latest.untilUs / 1_000 > now.ms ? latest : null;
  });
  let isEncrypted = $derived(chat.encryption.mustBeEncrypted(room.name) && chat.hasDevices);
  let about = $derived(
    info === undefined
      ? ''
      : info.direct !== null
        ? 'Only the two of you, and the machines’ operators, can read this'
        : info.access === 'public'
          ? 'Public room'
          : `${plural(info.members, 'person', 'people')}, private room`,
  );
  let typing = $derived(chat.readMarks?.typingIn(room.name) ?? []);
  let canSend = $derived(silenced === null && !room.isClosed);
  /** A user who loses access keeps the text field, with its focus and draft, but cannot send. */
  let hasComposer = $derived(canSend || room.composer.text !== '');

  function back() {
    if (view.panel === null) {
      location.hash = '';
    } else {
      view.close();
    }
  }
</script>

<main>
  <div class="bar">
    <button
      class="icon back"
      aria-label="Back to the rooms{unreadElsewhere > 0 ? `, ${unreadElsewhere} new` : ''}"
      onclick={back}
    >
      <Icon name="back" />{#if unreadElsewhere > 0}<span class="count">
          {unreadElsewhere > 99 ? '99+' : unreadElsewhere}
        </span>{/if}
    </button>
    <div class="title">
      <h1>
        <button onclick={() => (view.panel === 'details' ? view.close() : view.open('details'))}>
          {#if info?.direct}<span class="cut"><PersonName key={info.direct.key} claimed={info.direct.name} /></span>{:else}<bdi
              class="cut"
            >
              {title}
            </bdi>{/if}<span class="sr">, room details</span><span class="phone">
            <Icon name="next" small />
          </span>
        </button>
      </h1>
      <p class="cut">
        {#if isEncrypted}<Icon name="lock" />{/if}{#if typing.length > 0 && lazy.parts !== null}<lazy.parts.Typing
            people={typing}
          />{:else}{isEncrypted ? 'End-to-end encrypted' : about}{/if}
      </p>
    </div>
    {#if view.panel === null && !room.isClosed && !info?.direct}<button
        class="btn small desk"
        onclick={() => (view.dialog = { kind: 'invite', room: room.name })}
      >
        Invite
      </button>{/if}
    <button
      class="chip"
      style:display={hasChip ? undefined : 'none'}
      style:visibility={shown === null ? 'hidden' : undefined}
      title={shown?.trust.ariaLabel}
      aria-expanded={view.isAskingMachines}
      onclick={() => (view.isAskingMachines = !view.isAskingMachines)}
    >
      <StatusIcon marks={shown?.marks ?? ['agrees', 'agrees', 'agrees', 'agrees']} />
      <span class="desk" aria-hidden="true">{shown?.trust.label ?? 'All agree'}</span>
      {#if shown?.trust.short}<span class="phone" aria-hidden="true">{shown.trust.short}</span>{/if}
      <span class="sr">{shown?.trust.ariaLabel}</span>
    </button>
  </div>
  {#key room}
    <Messages bind:this={messages} {room} {title} onleave={() => composer?.focus()} />
    <StatusLine {room} />
    {#if view.offeredRoom !== null && view.offeredRoom !== room.name}
      {const offered = $derived(view.offeredRoom)}
      <p class="silenced" role="status">
        “<bdi>{titleByName(chat, offered)}</bdi>” is ready.
        <button class="link" onclick={() => chat.open(offered)}>Open it</button>
      </p>
    {/if}
    {#if silenced !== null}
      <p class="silenced" role="status">
        {silenced.change === 5 ? 'You are banned from this room' : 'You are muted in this room'}{until(silenced.untilUs)}.
      </p>
    {:else if room.isClosed && (room.isLost || hasComposer)}
      <p class="silenced" role="status">
        {#if room.isLost}You are no longer in “<bdi>{title}</bdi>”.{/if}
        {#if room.isLost && room.isBanned}{escapeName(sentence(room.error))}{/if}
        {#if hasComposer}Your draft was not sent. You can still copy it.{/if}
      </p>
    {/if}
    {#if silenced === null && chat.encryption.known(room.name)?.isHalted}
      {#if lazy.parts !== null}<lazy.parts.SendingBlocked room={room.name} />{/if}
    {:else if silenced === null && canSend && chat.devices.pins?.needsAcceptance(room.name)}
      {#if lazy.parts !== null}<lazy.parts.AcceptRoom room={room.name} />{/if}
    {:else if hasComposer}<Composer
        bind:this={composer}
        {room}
        {title}
        {canSend}
        onsend={() => messages?.toEnd()}
        onpage={(direction) => messages?.turnPage(direction)}
      />{/if}
  {/key}
  {#if view.isAskingMachines && lazy.parts !== null}<lazy.parts.Machines />{/if}
</main>
