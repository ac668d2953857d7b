<script lang="ts">
  import { folded } from '../lib/text/search.ts';
  import { openDirectMessage } from '../state/actions.ts';
  import { blocked } from '../state/blocked.svelte.ts';
  import { getChat } from '../state/context.ts';
  import { askForPeople, peopleFinder } from '../state/people-finder.ts';
  import { view } from '../state/view.svelte.ts';
  import Avatar from './Avatar.svelte';
  import PersonName from './PersonName.svelte';
  import Dialog from './Dialog.svelte';

  const chat = getChat();

  /** Lets the user choose a person to write to. */
  const MAX_PEOPLE = 20;
  let typed = $state('');
  let errorText = $state('');
  let wanted = $derived(typed.trim());
  let people = $derived(
    chat.people.all
      .filter(
        ({ key, name }) =>
          key !== chat.me &&
          !blocked.has(key) &&
          [name, chat.people.displayNameOf(key)].some((one) => folded(one).includes(folded(wanted))),
      )
      .sort((a, b) => a.name.localeCompare(b.name))
      .slice(0, MAX_PEOPLE),
  );

  // The web app knows only the people whose messages it has shown, so it asks for the others.
  chat.source.directory('', MAX_PEOPLE).then(
    (found) => found.forEach(({ key, name }) => chat.people.noteName(key, name)),
    () => undefined,
  );
  $effect(() => void askForPeople(chat, wanted));
  // Replicas compare accents too, so the start of the directory is also searched here.
  const findPeople = peopleFinder(chat);
  $effect(() => void findPeople(wanted));

  async function write(key: string) {
    errorText = '';
    const room = chat.rooms.list.find(({ direct }) => direct?.key === key)?.name ?? (await openDirectMessage(chat, key));
    if (room === null) {
      errorText = 'The conversation could not be opened. Check your connection and try again.';
    } else if (view.dialog?.kind === 'direct') {
      view.dismiss();
      chat.open(room);
    }
  }
</script>

<Dialog title="Write to one person">
  <input class="field" aria-label="Name" placeholder="A name" maxlength="64" autocomplete="off" bind:value={typed} data-first />
  {#if people.length > 0}
    <ul class="rows long">
      {#each people as { key, name } (key)}
        <li class="whole">
          <button class="act" onclick={() => write(key)}>
            <Avatar {name} person={key} size="s" /><PersonName {key} claimed={name} />
          </button>
        </li>
      {/each}
    </ul>
  {:else}
    <p class="dim" role="status">{wanted === '' ? 'Nobody else was found yet.' : 'Nobody with this name was found.'}</p>
  {/if}
  {#if errorText !== ''}<p role="alert">{errorText}</p>{/if}
</Dialog>
