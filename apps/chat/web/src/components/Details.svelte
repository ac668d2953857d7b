<script lang="ts">
  import { untrack } from 'svelte';
  import { until } from '../lib/chat/restrictions.ts';
  import type { Operation } from '../lib/chat/operations.ts';
  import type { Person } from '../lib/chat/rooms.ts';
  import { clusterNowMs } from '../lib/status/cluster-clock.ts';
  import { escapeName } from '../lib/text/escape.ts';
  import { plural, sentence } from '../lib/text/english.ts';
  import { submitOperation } from '../state/actions.ts';
  import { blocked } from '../state/blocked.svelte.ts';
  import { getChat } from '../state/context.ts';
  import { Members } from '../state/members.svelte.ts';
  import type { Level } from '../lib/notifications/preferences.ts';
  import { notificationSettings } from '../state/notification-settings.svelte.ts';
  import type { Room } from '../state/room.svelte.ts';
  import { titleByName } from '../state/titles.ts';
  import { view } from '../state/view.svelte.ts';
  import Choice from './Choice.svelte';
  import Avatar from './Avatar.svelte';
  import PersonName from './PersonName.svelte';
  import Icon from './Icon.svelte';
  import JumpTo from './JumpTo.svelte';
  import NotificationHelp from './NotificationHelp.svelte';
  import EncryptionDetails from './encryption/EncryptionDetails.svelte';

  const chat = getChat();

  let { room, isFullWidth }: { room: Room; isFullWidth: boolean } = $props();
  const LEVELS: readonly [Level, string][] = [
    ['always', 'Always'],
    ['mentions', 'Mentions'],
    ['never', 'Never'],
  ];
  const members = untrack(() => new Members(chat, room.name));
  const { me } = chat;
  let info = $derived(chat.rooms.info(room.name));
  let title = $derived(titleByName(chat, room.name));
  let people = $derived(members.all);
  let own = $derived(members.find(me));
  let isGroup = $derived(info?.direct === null);
  let errorText = $state('');
  let saving = $state('');
  let hasReceipts = $state(false);

  function tag({ key, role, mutedUntilUs, bannedUntilUs }: Person): string {
    const tags = [
      key === me && 'you',
      blocked.has(key) && 'blocked',
      bannedUntilUs / 1_000 > clusterNowMs() && `banned${until(bannedUntilUs)}`,
      mutedUntilUs / 1_000 > clusterNowMs() ? `muted${until(mutedUntilUs)}` : isGroup && role !== 'member' && role,
    ];
    return tags.filter(Boolean).join(', ');
  }

  async function change(operation: Operation) {
    errorText = await submitOperation(chat, operation);
  }

  async function save() {
    saving = 'Collecting the messages …';
    errorText = '';
    errorText = await import('../state/export.ts')
      .then(({ exportRoom }) => exportRoom(chat, room.name, { title, hasReceipts, onProgress: (text) => (saving = text) }))
      .catch((error: unknown) => sentence(error instanceof Error ? error.message : String(error)));
    saving = '';
  }
</script>

<div class="panel" role={isFullWidth ? 'main' : 'complementary'} aria-label="Room details">
  <div class="bar">
    <button class="icon back" aria-label="Back to the room" onclick={() => view.close()}><Icon name="back" /></button>
    <svelte:element this={isFullWidth ? 'h1' : 'h2'} class="grow">Details</svelte:element>
    <button class="icon desk" aria-label="Close details" onclick={() => view.close()}><Icon name="x" /></button>
  </div>
  <!-- Focusable, so that keyboard users can scroll the panel. -->
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <div class="scroll" tabindex="0" role="region" aria-label={title}>
    <div class="card">
      <Avatar
        name={title}
        person={info?.direct?.key}
        kind={isGroup ? 'room' : 'person'}
        size="l"
        appearance={chat.rooms.appearances.of(room.name)}
      />
      <h2>
        {#if info?.direct}<PersonName key={info.direct.key} claimed={info.direct.name} />{:else}<bdi>{title}</bdi>{/if}
      </h2>
      <p class="t13 dim">
        {info?.access === 'public'
          ? 'Public room. The lobby’s members can read and write.'
          : info?.direct
            ? 'Direct messages between the two of you.'
            : 'Private room. Only invited people can join.'}
      </p>
      {#if isGroup && (info?.role === 'owner' || info?.role === 'moderator')}
        <button class="link t13 rename" onclick={() => (view.dialog = { kind: 'rename', room: room.name })}>
          Change name or picture
        </button>
      {/if}
    </div>
    {#if info !== undefined}
      <fieldset>
        <legend>Notify me</legend>
        <div class="seg">
          {#each LEVELS as [level, text] (level)}
            <label>
              <input
                class="sr"
                type="radio"
                name="notify"
                checked={notificationSettings.level(info) === level}
                onchange={() => notificationSettings.set(room.name, level)}
              />{text}
            </label>
          {/each}
        </div>
        {#if notificationSettings.permission === 'granted'}
          <label class="t13 option">
            <input type="checkbox" bind:checked={notificationSettings.hasSound} />Play a sound (all rooms)
          </label>
        {/if}
        {#if notificationSettings.level(info) !== 'never'}
          <p class="t13 dim help"><NotificationHelp /></p>
        {/if}
      </fieldset>
    {/if}
    <div class="people">
      <div class="head">
        <h2 class="t13 grow">
          <b>
            {plural(
              Math.max(info?.members ?? 0, people.filter(({ bannedUntilUs }) => bannedUntilUs === 0).length),
              'person',
              'people',
            )}
          </b>{#if chat.encryption.isRoomEncrypted(room.name)}<span class="only dim"> Only they can read this room. </span>{/if}
        </h2>
        {#if isGroup}<button class="btn small" onclick={() => (view.dialog = { kind: 'invite', room: room.name })}>
            Invite
          </button>{/if}
      </div>
      <ul>
        {#each people as person (person.key)}
          {const { key, name } = $derived(person)}
          <li>
            <button onclick={() => (view.dialog = key === me ? { kind: 'profile' } : { kind: 'person', room: room.name, key })}>
              <Avatar {name} person={key} size="s" /><span class="grow cut"><PersonName {key} claimed={name} /></span>
              <span class="tag">{tag(person)}</span>
            </button>
          </li>
        {/each}
      </ul>
      {#if people.length > 0 && people.length < (info?.members ?? 0)}<p class="t13 dim">
          And {(info?.members ?? 0) - people.length} more.
        </p>{/if}
    </div>
    {#if info?.access === 'invite-only'}<EncryptionDetails room={room.name} />{/if}
    {#if errorText !== ''}<p role="alert">{escapeName(errorText)}</p>{/if}
    <JumpTo room={room.name} onjump={() => isFullWidth && view.close()} />
    <ul class="rows">
      <Choice icon="save" label={saving || 'Export messages and files'} disabled={saving !== ''} onclick={save} />
      <li>
        <label class="t13 option grow">
          <input type="checkbox" bind:checked={hasReceipts} disabled={saving !== ''} />Include a proof of each message (slower)
        </label>
      </li>
      {#if isGroup && own !== undefined}
        <Choice icon="leave" label="Leave the room" onclick={() => (view.dialog = { kind: 'leave', room: room.name })} />
        {#if people.every(({ role }) => role !== 'owner')}
          <Choice icon="plus" label="Become the room’s owner" onclick={() => change({ kind: 'claim-room', room: room.name })} />
        {/if}
      {:else if info?.access === 'public' && members.isKnown}
        <Choice icon="plus" label="Join the room" onclick={() => change({ kind: 'join', room: room.name })} />
      {/if}
    </ul>
  </div>
</div>

<style>
  .help {
    margin-top: var(--s2);
  }
  .only {
    display: block;
    font-weight: 400;
  }
  .rename {
    padding: 6px;
  }
  .option {
    display: flex;
    align-items: center;
    gap: var(--s2);
    min-height: 36px;
    cursor: pointer;
  }
  .option input {
    width: 16px;
    height: 16px;
    accent-color: var(--accent);
  }
</style>
