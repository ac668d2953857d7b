<script lang="ts">
  import type { Operation } from '../lib/chat/operations.ts';
  import type { Person } from '../lib/chat/rooms.ts';
  import { escapeName } from '../lib/escape.ts';
  import { clock, dayName } from '../lib/times.ts';
  import { plural, readAlong, sentence } from '../lib/words.ts';
  import { act, roleIn } from '../state/actions.ts';
  import { getChat } from '../state/context.ts';
  import { type Level, notices } from '../state/notices.svelte.ts';
  import type { Room } from '../state/room.svelte.ts';
  import { shownTitle } from '../state/titles.ts';
  import { view } from '../state/view.svelte.ts';
  import Face from './Face.svelte';
  import Icon from './Icon.svelte';
  import PersonMenu from './PersonMenu.svelte';

  const chat = getChat();

  let { room, isAlone }: { room: Room; isAlone: boolean } = $props();
  const LEVELS: readonly [Level, string][] = [
    ['always', 'Always'],
    ['mentions', 'Mentions'],
    ['never', 'Never'],
  ];
  let info = $derived(chat.rooms.info(room.name));
  let title = $derived(shownTitle(chat, info ?? { name: room.name, direct: null }));
  let people = $state.raw<Person[]>([]);
  let trouble = $state('');
  let saving = $state('');
  let isLeaving = $state(false);
  let isBlocked = $state(notices.isBlocked);
  let asked = $state<string | null>(null);
  const { me } = chat;
  let own = $derived(people.find(({ key }) => key === me));
  const roleOf = (person: Person) => roleIn(chat, info, person);

  // Whoever comes, goes or changes writes an entry, or changes the count.
  $effect(() => {
    void [info?.members, info?.nextIndex];
    chat.source.people(room.name).then(
      (found) => {
        people = found;
        found.forEach(({ key, name }) => chat.people.hear(key, name));
      },
      () => undefined,
    );
  });

  function tag(person: Person): string {
    const role = { owner: 'Owner', moderator: 'Moderator', member: '' }[roleOf(person)];
    if (person.bannedUntilUs / 1_000 > Date.now()) {
      return `Banned until ${dayName(person.bannedUntilUs)}`;
    }
    const muted = person.mutedUntilUs / 1_000 > Date.now() ? `Muted until ${clock(person.mutedUntilUs)}` : role;
    return person.key === me ? `You${muted === '' ? '' : `, ${muted.toLowerCase()}`}` : muted;
  }

  async function change(operation: Operation) {
    [asked, trouble] = [null, ''];
    trouble = await act(chat, operation);
    people = await chat.source.people(room.name).catch(() => people);
  }

  async function leave() {
    [isLeaving, trouble] = [false, ''];
    trouble = await act(chat, { kind: 'leave', room: room.name });
    if (trouble === '') {
      view.close();
      chat.rooms.forget(room.name);
      location.hash = '';
    }
  }

  async function save() {
    [saving, trouble] = ['Collecting the messages …', ''];
    trouble = await import('../state/export.ts')
      .then(({ exportRoom }) => exportRoom(chat, room.name, title, (words) => (saving = words)))
      .catch((error: unknown) => sentence(error instanceof Error ? error.message : String(error)));
    saving = '';
  }
</script>

<div class="panel" role={isAlone ? 'main' : 'complementary'} aria-label="Room details">
  <div class="bar">
    <button class="icon back" aria-label="Back to the room" onclick={() => view.close()}><Icon name="back" /></button>
    <svelte:element this={isAlone ? 'h1' : 'h2'} class="grow">Details</svelte:element>
    <button class="icon desk" aria-label="Close details" onclick={() => view.close()}><Icon name="x" /></button>
  </div>
  <!-- It scrolls by keyboard, too. -->
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <div class="scroll" tabindex="0" role="region" aria-label={title}>
    <div class="card">
      <Face name={title} kind={info?.direct === null ? 'room' : 'person'} size="l" />
      <h2><bdi>{title}</bdi></h2>
      <p class="t13 dim">
        {info?.access === 'public'
          ? 'Everybody here can read and write.'
          : info?.direct
            ? `Only the two of you write here. ${readAlong(chat.committee.n)}`
            : 'Only people who were invited read and write here.'}
      </p>
    </div>
    {#if info !== undefined}
      <fieldset>
        <legend>Notify me</legend>
        <div class="seg">
          {#each LEVELS as [level, words] (level)}
            <label>
              <input
                class="sr"
                type="radio"
                name="notify"
                checked={notices.level(info) === level}
                onchange={() => notices.set(room.name, level).then(() => (isBlocked = notices.isBlocked))}
              />{words}
            </label>
          {/each}
        </div>
        <label class="t13 sound"><input type="checkbox" bind:checked={notices.isLoud} />With a sound, in all rooms</label>
        {#if isBlocked && notices.level(info) !== 'never'}<p class="t13 dim">
            Your browser blocks notifications from this page. Its settings for this address can allow them.
          </p>{/if}
      </fieldset>
    {/if}
    <div class="people">
      <div class="head">
        <h2 class="t13 grow"><b>{plural(info?.members ?? people.length, 'person', 'people')}</b></h2>
        {#if info?.direct === null}<button class="btn small" onclick={() => (view.dialog = { kind: 'invite', room: room.name })}>
            Invite
          </button>{/if}
      </div>
      <ul>
        {#each people as person (person.key)}
          <li>
            <Face name={person.name} size="s" /><span class="grow cut" title="Key {person.key}">
              <bdi>{chat.people.shown(person.key, person.name)}</bdi>
            </span><span class="tag">{tag(person)}</span>
            {#if person.key === me}
              <span class="icon"></span>
            {:else}
              <button
                class="icon"
                aria-label="What to do with {chat.people.shown(person.key, person.name)}"
                aria-expanded={asked === person.key}
                onclick={() => ([asked, trouble] = [asked === person.key ? null : person.key, ''])}
              >
                <Icon name="more" />
              </button>
            {/if}
          </li>
          {#if asked === person.key}
            <li>
              <PersonMenu
                room={room.name}
                {person}
                role={roleOf(person)}
                own={own === undefined ? 'member' : roleOf(own)}
                isPublic={info?.access === 'public'}
                onchange={change}
              />
            </li>
          {/if}
        {/each}
      </ul>
      {#if people.length > 0 && people.length < (info?.members ?? 0)}<p class="t13 dim">
          And {(info?.members ?? 0) - people.length} more.
        </p>{/if}
    </div>
    {#if trouble !== ''}<p role="alert">{escapeName(trouble)}</p>{/if}
    <div class="rows">
      <div>
        <button class="grow" disabled={saving !== ''} onclick={save}>
          <Icon name="save" />{saving || 'Save the room as a folder'}
        </button>
      </div>
      {#if own !== undefined}
        <div>
          {#if isLeaving}
            <span class="grow">{info?.access === 'public' ? 'You can join again.' : 'Only a new invitation leads back.'}</span>
            <button class="btn small" {@attach (button) => button.focus()} onclick={leave}>Leave</button>
          {:else}
            <button class="grow" onclick={() => (isLeaving = true)}><Icon name="leave" />Leave the room</button>
          {/if}
        </div>
      {:else if info?.access === 'public'}
        <div>
          <button class="grow" onclick={() => change({ kind: 'join', room: room.name })}>
            <Icon name="plus" />Join the room
          </button>
        </div>
      {/if}
      {#if chat.version > 1 && info?.direct === null && own !== undefined && roleOf(own) !== 'owner' && !people.some((person) => roleOf(person) === 'owner')}
        <div>
          <button class="grow" onclick={() => change({ kind: 'claim-room', room: room.name })}>
            <Icon name="plus" />Look after the room
          </button>
        </div>
      {/if}
    </div>
  </div>
</div>

<style>
  .sound {
    display: flex;
    align-items: center;
    gap: var(--s2);
    min-height: 36px;
    cursor: pointer;
  }
  .sound input {
    width: 16px;
    height: 16px;
    accent-color: var(--accent);
  }
</style>
