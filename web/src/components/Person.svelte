<script lang="ts">
  import type { Operation } from '../lib/chat/operations.ts';
  import type { Person } from '../lib/chat/rooms.ts';
  import { escapeName } from '../lib/escape.ts';
  import { act, roleIn } from '../state/actions.ts';
  import { getChat } from '../state/context.ts';
  import { view } from '../state/view.svelte.ts';
  import Dialog from './Dialog.svelte';
  import Face from './Face.svelte';
  import PersonMenu from './PersonMenu.svelte';

  const chat = getChat();

  /** Somebody who wrote in a room, and what the visitor may do there. */
  let { room, key }: { room: string; key: string } = $props();
  let people = $state.raw<readonly Person[]>([]);
  let trouble = $state('');
  let info = $derived(chat.rooms.info(room));
  let name = $derived(chat.people.nameOf(key) || 'Somebody');
  let person = $derived(people.find((one) => one.key === key));
  let own = $derived(people.find((one) => one.key === chat.me));
  const WORDS = { owner: 'looks after this room', moderator: 'is a moderator of this room', member: 'is in this room' };

  $effect(() => {
    chat.source.people(room).then(
      (found) => (people = found),
      () => undefined,
    );
  });

  async function change(operation: Operation) {
    trouble = await act(chat, operation);
    if (trouble === '') {
      view.dismiss();
    }
  }
</script>

<Dialog title={chat.people.shown(key) || name}>
  <div class="person">
    <Face {name} size="l" />
    <p class="grow dim">
      {person === undefined || person.bannedUntilUs > 0 ? 'is not in this room now' : WORDS[roleIn(chat, info, person)]}
    </p>
  </div>
  <PersonMenu
    {room}
    person={person ?? { key, name, role: 'member', mutedUntilUs: 0, bannedUntilUs: 0 }}
    role={person === undefined ? 'member' : roleIn(chat, info, person)}
    own={own === undefined || person === undefined ? 'member' : roleIn(chat, info, own)}
    isPublic={info?.access === 'public'}
    onchange={change}
  />
  {#if trouble !== ''}<p role="alert">{escapeName(trouble)}</p>{/if}
</Dialog>
