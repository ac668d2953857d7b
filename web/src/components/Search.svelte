<script lang="ts">
  import { tick, untrack } from 'svelte';
  import { placeIn } from '../lib/chat/invitation.ts';
  import type { Look } from '../lib/chat/rooms.ts';
  import { MOST_ROOMS } from '../lib/chat/source.ts';
  import { excerpt } from '../lib/chat/text.ts';
  import { escapeName } from '../lib/escape.ts';
  import { fullDate, fullTime, saidTime } from '../lib/times.ts';
  import { plural } from '../lib/words.ts';
  import { directWith } from '../state/actions.ts';
  import { blocked } from '../state/blocked.svelte.ts';
  import { getChat } from '../state/context.ts';
  import { Searching } from '../state/searching.svelte.ts';
  import { shownTitle } from '../state/titles.ts';
  import { view } from '../state/view.svelte.ts';
  import Dialog from './Dialog.svelte';
  import Face from './Face.svelte';
  import Icon from './Icon.svelte';

  const chat = getChat();

  type Hit = {
    id: string;
    group: string;
    name: string;
    kind: 'room' | 'person';
    look?: Look | undefined;
    text: string;
    about: string;
    go: () => unknown;
  };
  const [MOST_ROOMS_FOUND, MOST_PEOPLE, MOST_MESSAGES] = [8, 5, 20];

  let wanted = $state('');
  let chosen = $state(0);
  let list = $state<HTMLElement | null>(null);
  let sought = $derived(wanted.trim().toLocaleLowerCase());
  const fits = (text: string) => text.toLocaleLowerCase().includes(sought);

  let rooms = $derived(
    chat.rooms.list
      .filter((room) => fits(shownTitle(chat, room)))
      .slice(0, MOST_ROOMS_FOUND)
      .map((room): Hit => {
        const about = room.direct === null ? plural(room.members, 'person', 'people') : 'Only the two of you';
        return {
          id: `room ${room.name}`,
          group: 'Rooms and people',
          name: shownTitle(chat, room),
          kind: room.direct === null ? 'room' : 'person',
          look: chat.rooms.looks.of(room.name),
          text: shownTitle(chat, room),
          about,
          go: () => chat.open(room.name),
        };
      }),
  );
  let people = $derived(
    sought === '' || chat.version === 1
      ? []
      : chat.people.all
          .filter(({ key, name }) => key !== chat.me && fits(name) && !chat.rooms.list.some((room) => room.direct?.key === key))
          .slice(0, MOST_PEOPLE)
          .map(({ key, name }): Hit => ({
            id: `person ${key}`,
            group: 'Rooms and people',
            name,
            kind: 'person',
            text: chat.people.shown(key, name),
            about: 'Write a message',
            go: () => write(key),
          })),
  );
  const searching = new Searching(chat.rooms);
  let isSearching = $derived(sought.length >= 2);
  let hasBegun = false;
  let read = $derived(
    searching.messages.map(({ room, item }) => ({ ...item, room, text: [item.file?.name, item.text].filter(Boolean).join(' ') })),
  );
  let messages = $derived(
    !isSearching
      ? []
      : read
          .filter(({ key, text }) => fits(text) && !blocked.has(key))
          .sort((a, b) => b.timeUs - a.timeUs || b.index - a.index)
          .slice(0, MOST_MESSAGES)
          .map(({ room, index, key, author, timeUs, saidUs, text }): Hit => {
            const name = chat.people.shown(key, author);
            const title = shownTitle(chat, chat.rooms.info(room) ?? { name: room, direct: null });
            const about = `${name} in ${title}, ${saidUs === null ? fullTime(timeUs) : saidTime(saidUs)}`;
            const words = excerpt(text, text.toLocaleLowerCase().indexOf(sought));
            return {
              id: `message ${room} ${index}`,
              group: 'Messages',
              name,
              kind: 'person',
              text: words,
              about,
              go: () => chat.goTo(room, index),
            };
          }),
  );
  /**
   * A link that was pasted is followed. Of very many rooms not all are listed: the others are
   * opened by their names.
   */
  let other = $derived.by((): Hit[] => {
    const [name, place] = [wanted.trim(), placeIn(wanted)];
    if (place !== null) {
      return [
        {
          id: 'other',
          group: 'Elsewhere',
          name: '',
          kind: 'room',
          text: 'Follow this link',
          about: 'To a room, or in by an invitation',
          go: () => chat.open(place),
        },
      ];
    }
    return name === '' || chat.rooms.list.length < MOST_ROOMS || chat.rooms.info(name) !== undefined
      ? []
      : [
          {
            id: 'other',
            group: 'Elsewhere',
            name,
            kind: 'room',
            text: `Open the room “${escapeName(name)}”`,
            about: 'If there is one, and it is open to you',
            go: () => chat.open(name),
          },
        ];
  });
  let hits = $derived([...rooms, ...people, ...messages, ...other]);

  $effect(() => {
    void chat.findPeople(wanted.trim());
  });

  $effect(() => {
    if (isSearching && !hasBegun) {
      hasBegun = true;
      void untrack(() => searching.step());
    }
  });
  $effect(() => searching.follow(chat.rooms.list));
  $effect(() => () => searching.end());

  /** How far the search has looked, where that is not everywhere. */
  let reached = $derived.by(() => {
    const [first, ...more] = isSearching ? searching.unfinished : [];
    if (first === undefined) {
      return '';
    }
    const title = shownTitle(chat, first.room);
    const here =
      first.sinceUs === undefined ? `${title} could not be read.` : `${title} was searched back to ${fullDate(first.sinceUs)}.`;
    return more.length === 0 ? here : `${here} Older messages wait in ${plural(more.length, 'other room')}.`;
  });

  async function write(key: string) {
    const direct = await directWith(chat, key);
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

  /** The text in three parts: before, the words that were found, and behind. */
  function parts(text: string): [string, string, string] {
    const at = sought === '' ? -1 : text.toLocaleLowerCase().indexOf(sought);
    return at < 0 ? [text, '', ''] : [text.slice(0, at), text.slice(at, at + sought.length), text.slice(at + sought.length)];
  }
</script>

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
      oninput={() => (chosen = 0)}
      onkeydown={keyed}
      data-first
    />
    <button class="icon" aria-label="Close" onclick={() => view.dismiss()}><Icon name="x" /></button>
  </div>
  <div id="hits" role="listbox" aria-label="Results" bind:this={list}>
    {#each hits as hit, at (hit.id)}
      {#if hit.group !== hits[at - 1]?.group}<div class="h" role="presentation">{hit.group}</div>{/if}
      {@const [before, found, behind] = parts(hit.text)}
      <!-- By keyboard it is chosen from the field. -->
      <!-- svelte-ignore a11y_click_events_have_key_events -->
      <div role="option" id="hit-{at}" tabindex="-1" aria-selected={at === chosen} onclick={() => take(hit)}>
        <Face name={hit.name} kind={hit.kind} look={hit.look} />
        <div class="grow">
          <div class="cut">{before}<mark>{found}</mark>{behind}</div>
          <div class="t13 dim cut">{hit.about}</div>
        </div>
        {#if at === chosen}<kbd class="desk">Enter</kbd>{/if}
      </div>
    {/each}
  </div>
  {#if isSearching && searching.isBusy}
    <p class="none" role="status">Searching earlier messages …</p>
  {:else if sought !== '' && (hits.length === 0 || reached !== '')}
    <p class="none" role="status">
      {hits.length === 0 ? 'Nothing with these words.' : ''}
      {reached}
      {#if reached !== ''}<button class="link" onclick={() => searching.step()}>Search further back</button>{/if}
    </p>
  {/if}
  <footer><span>↑ ↓ choose</span><span>Enter open</span><span>Esc close</span></footer>
</Dialog>
