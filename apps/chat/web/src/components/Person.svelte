<script lang="ts">
  import { untrack } from 'svelte';
  import { fromHex } from 'outvote-client/encoding';
  import { outranks } from '../lib/chat/moderation.ts';
  import { HOUR_US, NO_END_US, until } from '../lib/chat/restrictions.ts';
  import type { Operation, Role } from '../lib/chat/operations.ts';
  import { LOBBY } from '../lib/chat/rooms.ts';
  import { clusterNowMs } from '../lib/status/cluster-clock.ts';
  import { escapeName } from '../lib/text/escape.ts';
  import { submitOperation, openDirectMessage } from '../state/actions.ts';
  import { getChat } from '../state/context.ts';
  import { Links } from '../state/links.svelte.ts';
  import { Members } from '../state/members.svelte.ts';
  import { continueInNewRoom, admitMember } from '../state/encryption/inviting.ts';
  import { titleByName } from '../state/titles.ts';
  import { view } from '../state/view.svelte.ts';
  import BlockChoice from './BlockChoice.svelte';
  import Choice from './Choice.svelte';
  import CancelButton from './CancelButton.svelte';
  import Dialog from './Dialog.svelte';
  import Avatar from './Avatar.svelte';
  import PersonName from './PersonName.svelte';

  const chat = getChat();

  /**
   * The dialog about a room member. Actions that the whole room will see are listed separately and
   * require confirmation.
   */
  let { room, key }: { room: string; key: string } = $props();
  const members = untrack(() => new Members(chat, room));
  const ROLES: readonly [Role, string, string][] = [
    ['member', 'Member', 'Can read and send messages.'],
    ['moderator', 'Moderator', 'Can also invite people, delete messages, and mute or remove members.'],
    ['owner', 'Owner', 'Can do everything that you can. You cannot undo this.'],
  ];
  /** The durations offered for a mute (`stop`) and a ban, in hours. */
  const LENGTHS = {
    stop: { 'An hour': 1, 'A day': 24, 'Until I undo it': Infinity },
    ban: { 'A day': 24, 'A week': 7 * 24, 'Until I undo it': Infinity },
  };

  let step = $state<'first' | 'role' | 'stop' | 'out' | 'ban' | 'history' | 'without'>('first');
  let hours = $state(1);
  let role = $state<Role>('member');
  let errorText = $state('');
  let isBusy = $state(false);

  let info = $derived(chat.rooms.info(room));
  let name = $derived(chat.people.shown(key) || 'Somebody');
  let bytes = $derived(fromHex(key) ?? new Uint8Array());
  let person = $derived(members.find(key));
  let own = $derived(members.find(chat.me)?.role ?? 'member');
  let isPublic = $derived(info?.access === 'public');
  let isStopped = $derived((person?.mutedUntilUs ?? 0) / 1_000 > clusterNowMs());
  let isOut = $derived((person?.bannedUntilUs ?? 0) / 1_000 > clusterNowMs());
  let mayAct = $derived(person !== undefined && info?.direct === null && outranks(own, person.role));
  let encrypted = $derived(info?.direct === null ? chat.encryption.known(room) : undefined);
  let isCoOwner = $derived(own === 'owner' && person?.role === 'owner' && key !== chat.me && info?.direct === null);
  /** Whether this device has room keys from before the person was invited. */
  let hasOlderKeys = $derived.by(() => {
    const entry = encrypted?.checked.seats.find((one) => one.person === key);
    return own !== 'member' && person !== undefined && key !== chat.me && encrypted?.held(1, (entry?.firstKey ?? 1) - 1).length;
  });
  let title = $derived(
    {
      first: name,
      role: `${name}’s role`,
      stop: `Mute ${name} in this room?`,
      out: `Remove ${name} from the room?`,
      ban: `Ban ${name} from the room?`,
      history: `Share earlier messages with ${name}?`,
      without: `Continue without ${name}?`,
    }[step],
  );
  let banned = $derived(
    room === LOBBY
      ? 'cannot read or write in any public room'
      : isPublic
        ? 'cannot read or write here'
        : 'is removed, and cannot be invited back',
  );
  let about = $derived.by(() => {
    if (person === undefined || isOut) {
      return person
        ? `Is banned from this room${until(person.bannedUntilUs)}.`
        : members.isKnown
          ? 'Is not in this room now.'
          : '';
    }
    const roles = { owner: 'Is an owner of this room.', moderator: 'Is a moderator of this room.', member: 'Is in this room.' };
    return isStopped ? `Is muted here${until(person.mutedUntilUs)}.` : roles[info?.direct ? 'member' : person.role];
  });

  function ask(next: typeof step) {
    step = next;
    errorText = '';
    hours = next === 'stop' ? 1 : 24;
    role = person?.role ?? 'member';
  }

  async function write() {
    const direct = await openDirectMessage(chat, key);
    if (direct === null) {
      errorText = 'That did not work. Try again in a moment.';
    } else {
      view.dismiss();
      chat.open(direct);
    }
  }

  const change = (operation: Operation) => run(() => submitOperation(chat, operation));

  async function run(work: () => Promise<string>) {
    const shown = view.dialog;
    isBusy = true;
    errorText = await work();
    isBusy = false;
    if (errorText === '' && view.dialog === shown) {
      view.dismiss();
    }
  }

  const restrict = (what: 'mute' | 'ban', untilUs: number) => change({ kind: 'restrict', room, person: bytes, what, untilUs });

  function confirm(event: SubmitEvent) {
    event.preventDefault();
    const untilUs = Math.min(clusterNowMs() * 1_000 + hours * HOUR_US, NO_END_US);
    if (step === 'history' || step === 'without') {
      void run(step === 'history' ? () => admitMember(chat, room, [key], true) : () => continueInNewRoom(chat, room, key));
    } else if (step === 'role') {
      void change({ kind: 'set-role', room, person: bytes, role });
    } else if (step === 'stop' || step === 'ban') {
      void restrict(step === 'stop' ? 'mute' : 'ban', untilUs);
    } else {
      void change({ kind: 'remove', room, member: bytes });
    }
  }
</script>

<!-- The excluded person may know the invitation links. -->
{#snippet linksEnd()}
  {#await new Links(room, chat).isOpen() then isOpen}{#if isOpen}All invitation links to this room will stop working, too.{/if}{/await}
{/snippet}

<Dialog {title} {step}>
  {#if step === 'first'}
    <div class="person">
      <Avatar name={chat.people.nameOf(key) || name} person={key} size="l" />
      <div class="grow">
        {#if chat.people.displayNameOf(key) !== ''}<b><PersonName {key} /></b>{/if}
        <p class="t13 dim">{about}</p>
      </div>
    </div>
    <ul class="rows">
      {#if !info?.direct}<Choice icon="chat" label="Write to {name}" onclick={write} />{/if}
      <BlockChoice {key} {name} />
      {#if hasOlderKeys}<Choice icon="clock" label="Share earlier messages" asks onclick={() => ask('history')} />{/if}
    </ul>
    {#if isCoOwner}
      <p class="t13 dim">Owners cannot remove or demote each other. You can ask {name} to leave.</p>
      {#if encrypted !== undefined}
        <ul class="rows">
          <Choice icon="leave" label="Continue in a new room without {name}" asks onclick={() => ask('without')} />
        </ul>
      {/if}
    {/if}
    {#if mayAct}
      <div>
        <h3 class="t13">As {own === 'owner' ? 'an owner' : 'a moderator'} of <bdi>{titleByName(chat, room)}</bdi></h3>
        <ul class="rows">
          {#if isOut}
            <Choice icon="people" label="Unban {name}" onclick={() => restrict('ban', 0)} />
          {:else}
            {#if own === 'owner'}<Choice icon="people" label="Role: {person?.role}" asks onclick={() => ask('role')} />{/if}
            {#if isStopped}
              <Choice icon="pen" label="Unmute {name}" onclick={() => restrict('mute', 0)} />
            {:else}
              <Choice icon="hush" label="Mute {name} in this room" asks onclick={() => ask('stop')} />
            {/if}
            <!-- Somebody who is only removed from a public room could rejoin at once. -->
            {#if !isPublic}<Choice icon="leave" label="Remove {name} from the room" asks onclick={() => ask('out')} />{/if}
            <Choice icon="block" label="Ban {name} from the room" asks onclick={() => ask('ban')} />
          {/if}
        </ul>
      </div>
    {/if}
  {:else}
    <form onsubmit={confirm} style:display="contents">
      {#if step === 'history'}
        <p>{name} will be able to read every message that you can read in this room. You cannot undo this.</p>
      {:else if step === 'without'}
        <p>Everybody else is invited to a new, empty room. This room stays open for all its members, so tell them to switch.</p>
      {:else if step === 'role'}
        <fieldset class="pick" aria-label="Role">
          {#each ROLES as [value, word, what] (value)}
            <label>
              <input type="radio" name="role" {value} bind:group={role} /><span><b>{word}</b><small>{what}</small></span>
            </label>
          {/each}
        </fieldset>
      {:else if step === 'stop' || step === 'ban'}
        <fieldset class="seg" aria-label="For how long">
          {#each Object.entries(LENGTHS[step]) as [text, value] (value)}
            <label><input class="sr" type="radio" name="length" {value} bind:group={hours} />{text}</label>
          {/each}
        </fieldset>
        <p>
          {name}
          {step === 'stop' ? 'can still read, but cannot write' : `${banned} for the time that you choose`}. Everybody here sees
          that you did it.
          {#if step === 'ban'}{@render linksEnd()}{/if}
        </p>
      {:else}
        <p>
          {name} gets no new messages from here. Only a new invitation brings {name} back.
          {@render linksEnd()}
        </p>
      {/if}
      <div class="ends">
        <CancelButton {isBusy} onclick={() => ask('first')} />
        <button class="btn main" disabled={isBusy}>
          <span class="cut">
            {{
              role: 'Save',
              stop: `Mute ${name}`,
              out: `Remove ${name}`,
              ban: `Ban ${name}`,
              history: 'Share',
              without: 'Open the new room',
            }[step]}
          </span>
        </button>
      </div>
    </form>
  {/if}
  {#if errorText !== ''}<p role="alert">{escapeName(errorText)}</p>{/if}
</Dialog>
