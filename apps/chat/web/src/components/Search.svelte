<script lang="ts">
  import { tick, untrack } from 'svelte';
  import { placeIn } from '../lib/chat/invitation.ts';
  import { isProvisional } from '../lib/chat/order.ts';
  import type { Appearance } from '../lib/chat/rooms.ts';
  import { MAX_ROOMS } from '../lib/chat/source.ts';
  import { excerpt } from '../lib/chat/text.ts';
  import { senderNameOf } from '../lib/chat/titles.ts';
  import { directionOf, withIsolatedMentions } from '../lib/text/direction.ts';
  import { escapeName } from '../lib/text/escape.ts';
  import { findIn, folded } from '../lib/text/search.ts';
  import { fullDate, fullTime, originalTime } from '../lib/text/times.ts';
  import { plural } from '../lib/text/english.ts';
  import { openDirectMessage } from '../state/actions.ts';
  import { blocked } from '../state/blocked.svelte.ts';
  import { getChat } from '../state/context.ts';
  import { peopleFinder } from '../state/people-finder.ts';
  import { beginSearch } from '../state/searching.svelte.ts';
  import { shownTitle, titleByName } from '../state/titles.ts';
  import { view } from '../state/view.svelte.ts';
  import Dialog from './Dialog.svelte';
  import Avatar from './Avatar.svelte';
  import Icon from './Icon.svelte';
  import JumpTo from './JumpTo.svelte';
  import PersonName from './PersonName.svelte';

  const chat = getChat();

  type Hit = {
    id: string;
    group: string;
    name: string;
    kind: 'room' | 'person';
    /** The user who was found, or who wrote the message. */
    person?: string | undefined;
    appearance?: Appearance | undefined;
    text: string;
    about: string;
    go: () => unknown;
  };
  const MAX_ROOMS_FOUND = 8;
  const MAX_PEOPLE = 5;
  const MAX_MESSAGES = 20;

  let wanted = $state('');
  let chosen = $state(0);
  let field = $state<HTMLElement | null>(null);
  let list = $state<HTMLElement | null>(null);
  let searched = $derived(folded(wanted.trim()));
  const fits = (text: string) => folded(text).includes(searched);

  let rooms = $derived(
    chat.rooms.list
      .filter((room) => fits(shownTitle(chat, room)) || fits(chat.people.displayNameOf(room.direct?.key ?? '')))
      // Enter opens the first result, which must not be a public room if a private one fits too.
      .sort((a, b) => (searched === '' ? 0 : Number(a.access === 'public') - Number(b.access === 'public')))
      .slice(0, MAX_ROOMS_FOUND)
      .map((room): Hit => {
        const size = `${room.access === 'public' ? 'Public' : 'Private'} room, ${plural(room.members, 'person', 'people')}`;
        const about = room.direct === null ? size : 'Direct message';
        return {
          id: `room ${room.name}`,
          group: 'Rooms and people',
          name: shownTitle(chat, room),
          kind: room.direct === null ? 'room' : 'person',
          person: room.direct?.key,
          appearance: chat.rooms.appearances.of(room.name),
          text: shownTitle(chat, room),
          about,
          go: () => chat.open(room.name),
        };
      }),
  );
  let people = $derived(
    searched === '' || chat.version === 1
      ? []
      : chat.people.all
          .filter(
            ({ key, name }) =>
              key !== chat.me &&
              (fits(name) || fits(chat.people.displayNameOf(key))) &&
              !chat.rooms.list.some((room) => room.direct?.key === key),
          )
          .slice(0, MAX_PEOPLE)
          .map(({ key, name }): Hit => ({
            id: `person ${key}`,
            group: 'Rooms and people',
            name,
            kind: 'person',
            person: key,
            text: chat.people.shown(key, name),
            about: 'Write a message',
            go: () => write(key),
          })),
  );
  const searching = untrack(() => beginSearch(chat));
  let isSearching = $derived(searched.length >= 2);
  let matches = $derived(searching.matches.filter(({ key }) => !blocked.has(key)));
  let shownMatches = $state(MAX_MESSAGES);
  let listed = $derived(isSearching ? matches.slice(0, shownMatches) : []);
  // As in a room, a name gets its tag only once its lookalike is known.
  $effect(() => {
    const all = listed;
    untrack(() => all.forEach(({ key, author }) => chat.people.noteName(key, author)));
  });
  let messages = $derived(
    listed.map(({ room, index, key, author, nick, timeUs, originalTimeUs, text }): Hit => {
      const sender = senderNameOf(
        nick === undefined ? {} : { nick: escapeName(nick) },
        chat.people.shown(key, author) || 'Somebody',
      );
      const title = shownTitle(chat, chat.rooms.info(room) ?? { name: room, direct: null });
      const time = originalTimeUs === null ? fullTime(timeUs) : originalTime(originalTimeUs);
      const about = `${isProvisional(index) ? 'Unconfirmed: ' : ''}${sender} in ${title}, ${time}`;
      const label = withIsolatedMentions(excerpt(text, findIn(text, searched)?.start ?? 0));
      return {
        id: `message ${room} ${index}`,
        group: 'Messages',
        name: nick ?? (chat.people.nameOf(key) || author),
        kind: 'person',
        person: nick === undefined ? key : undefined,
        text: label,
        about,
        go: () => chat.goTo(room, index),
      };
    }),
  );
  /**
   * An extra result for a pasted link or an exact room name. A very long room list is incomplete,
   * so unlisted rooms must be opened by name.
   */
  let other = $derived.by((): Hit[] => {
    const name = wanted.trim();
    const place = placeIn(wanted);
    if (place !== null) {
      return [
        {
          id: 'other',
          group: 'Go to',
          name: '',
          kind: 'room',
          text: 'Follow this link',
          about: 'Opens a room or an invitation',
          go: () => chat.open(place),
        },
      ];
    }
    return name === '' || chat.rooms.list.length < MAX_ROOMS || chat.rooms.info(name) !== undefined
      ? []
      : [
          {
            id: 'other',
            group: 'Go to',
            name,
            kind: 'room',
            text: `Open the room “${escapeName(name)}”`,
            about: 'Sends this name to the machines',
            go: () => chat.open(name),
          },
        ];
  });
  let hits = $derived([...rooms, ...people, ...messages, ...other]);

  const findPeople = peopleFinder(chat);
  $effect(() => {
    void findPeople(wanted.trim());
  });

  $effect(() => {
    const query = isSearching ? searched : '';
    void untrack(() => searching.setQuery(query));
  });
  $effect(() => {
    void chat.rooms.list;
    void untrack(() => searching.refresh());
  });
  $effect(() => () => searching.end());

  let unfinished = $derived(isSearching ? searching.unfinished : []);
  let locked = $derived(isSearching ? searching.locked : 0);
  /** Describes how far the search got, if it has not covered all messages. */
  let reached = $derived.by(() => {
    const [first, ...more] = unfinished;
    if (first === undefined) {
      return '';
    }
    const title = shownTitle(chat, first.room);
    const here = first.hasFailed
      ? `${title} could not be read. Check your connection.`
      : first.sinceUs === undefined
        ? `${title} has not been searched yet.`
        : `${title} was searched back to ${fullDate(first.sinceUs)}.`;
    return more.length === 0 ? here : `${here} Messages in ${plural(more.length, 'other room')} remain to be searched.`;
  });

  /** Returns the focus to the field, because the pressed button is about to disappear. */
  function press(action: () => unknown) {
    action();
    field?.focus();
  }

  async function write(key: string) {
    const direct = await openDirectMessage(chat, key);
    if (direct !== null) {
      chat.open(direct);
    }
  }

  function take(hit: Hit | undefined) {
    if (hit !== undefined) {
      view.dismiss();
      hit.go();
    }
  }

  async function keyed(event: KeyboardEvent) {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (event.key === 'Enter') {
      event.preventDefault();
      take(hits[chosen]);
    } else if (step !== undefined && hits.length > 0) {
      event.preventDefault();
      chosen = (chosen + step + hits.length) % hits.length;
      await tick();
      list?.querySelector('[aria-selected=true]')?.scrollIntoView({ block: 'nearest' });
    }
  }

  /** Splits the text into the part before the match, the match, and the part after it. */
  function parts(text: string): [string, string, string] {
    const { start, end } = findIn(text, searched) ?? { start: 0, end: 0 };
    return [text.slice(0, start), text.slice(start, end), text.slice(end)];
  }
</script>

{#snippet searchAll()}
  <button class="link" onclick={() => press(() => searching.searchAll())}>Search all messages</button>
{/snippet}

<Dialog title="Search or jump to" kind="quick">
  <div class="top">
    <Icon name="find" />
    <input
      role="combobox"
      aria-expanded="true"
      aria-controls="hits"
      aria-activedescendant={hits.length > 0 ? `hit-${chosen}` : undefined}
      aria-label="Search or jump to"
      placeholder="Search or jump to"
      autocomplete="off"
      bind:value={wanted}
      bind:this={field}
      oninput={() => {
        chosen = 0;
        shownMatches = MAX_MESSAGES;
      }}
      onkeydown={keyed}
      data-first
    />
    <button class="icon" aria-label="Close" onclick={() => view.dismiss()}><Icon name="x" /></button>
  </div>
  <div id="hits" role="listbox" aria-label="Results" bind:this={list}>
    {#each hits as hit, at (hit.id)}
      {#if hit.group !== hits[at - 1]?.group}<div class="h" role="presentation">{hit.group}</div>{/if}
      {const [before, found, behind] = $derived(parts(hit.text))}
      <!-- Keyboard users choose a result from the search field. -->
      <!-- svelte-ignore a11y_click_events_have_key_events -->
      <div role="option" id="hit-{at}" tabindex="-1" aria-selected={at === chosen} onclick={() => take(hit)}>
        <Avatar name={hit.name} person={hit.person} kind={hit.kind} appearance={hit.appearance} />
        <div class="grow">
          {#if hit.group !== 'Messages' && hit.person !== undefined && chat.people.displayNameOf(hit.person) !== ''}
            <div class="cut"><PersonName key={hit.person} claimed={hit.name} /></div>
          {:else}
            <div class="cut" dir={directionOf(hit.text)}>{before}<mark>{found}</mark>{behind}</div>
          {/if}
          <div class="t13 dim cut">{hit.about}</div>
        </div>
        {#if at === chosen}<kbd class="desk">Enter</kbd>{/if}
      </div>
    {/each}
  </div>
  {#if isSearching && matches.length > shownMatches}
    <p class="extra t13">
      <button class="link" onclick={() => press(() => (shownMatches += 5 * MAX_MESSAGES))}>Show more results</button>
    </p>
  {/if}
  {#if searched === '' && chat.rooms.current !== null}
    <div class="h">In <bdi>{titleByName(chat, chat.rooms.current.name)}</bdi></div>
    <div class="extra"><JumpTo room={chat.rooms.current.name} onjump={() => view.dismiss()} /></div>
  {:else if isSearching && searching.isBusy}
    <div class="none busy">
      <span role="status">Searching {searching.isExhaustive ? 'all' : 'recent'} messages …</span>
      <button class="link" onclick={() => press(() => searching.stop())}>Stop</button>
      {#if searching.hasOlder}{@render searchAll()}{/if}
      <progress value={searching.progress} aria-label="Search progress"></progress>
    </div>
  {:else if searched !== '' && (hits.length === 0 || reached !== '' || locked > 0)}
    <p class="none" role="status">
      {#if hits.length === 0}
        {!isSearching
          ? 'Type at least two characters to search messages.'
          : reached === '' && locked === 0
            ? 'No messages found.'
            : 'No results yet.'}
      {/if}
      {#if locked > 0}
        {plural(locked, 'encrypted message')} cannot be searched until this device receives the keys. They arrive when another member
        of the room is online.
      {/if}
      {reached}
      {#if reached !== ''}{@render searchAll()}{/if}
    </p>
  {/if}
  <footer><span>↑ ↓ choose</span><span>Enter open</span><span>Esc close</span></footer>
</Dialog>

<style>
  /* The results scroll, so that the progress and the Stop button stay in view. */
  #hits {
    max-height: max(120px, calc(100dvh - 340px));
    overflow: auto;
  }
  .extra {
    padding: var(--s2) var(--s4) 0;
  }
  .busy {
    display: flex;
    flex-wrap: wrap;
    gap: var(--s2) var(--s4);
  }
  .busy progress {
    max-width: none;
  }
</style>
