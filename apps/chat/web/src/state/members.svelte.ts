/** A room's member list, which stays up to date while the component that created it is mounted. */

import { inOrder } from '../lib/chat/moderation.ts';
import type { Person } from '../lib/chat/rooms.ts';
import { roleIn } from './actions.ts';
import type { Chat } from './chat.svelte.ts';

/**
 * Loads a room's members. For an encrypted room, this includes everybody on the verified roster,
 * even if the replicas omit them.
 */
async function peopleOf({ people, source, encryption }: Chat, room: string): Promise<Person[]> {
  const listed = await source.people(room);
  const entries =
    (await encryption
      .known(room)
      ?.readers()
      .catch(() => encryption.known(room)?.checked.seats)) ?? [];
  const unlisted = entries.filter(({ person }) => listed.every(({ key, bannedUntilUs }) => key !== person || bannedUntilUs > 0));
  const plain = { role: 'member', mutedUntilUs: 0, bannedUntilUs: 0 } as const;
  const others = listed.filter(({ key }) => unlisted.every(({ person }) => person !== key));
  const all = [...others, ...unlisted.map(({ person, name }) => ({ ...plain, key: person, name }))];
  const encrypted = encryption.known(room);
  if (encrypted !== undefined && all.some(({ key, name }) => people.contradicts(key, name))) {
    encrypted.lie ||= 'name';
  }
  return all.map((one) => ({ ...one, name: people.corrected(one.key, one.name) }));
}

export class Members {
  all = $state.raw<readonly Person[]>([]);
  isKnown = $state(false);

  constructor(chat: Chat, room: string) {
    $effect(() => {
      // Reading the room's info reruns this effect on membership changes, because they add an entry
      // or change the member count.
      const info = chat.rooms.info(room);
      let isLatest = true;
      peopleOf(chat, room).then(
        (found) => {
          found.forEach(({ key, name }) => chat.people.noteName(key, name));
          if (isLatest || !this.isKnown) {
            this.all = inOrder(found.map((one) => ({ ...one, role: roleIn(chat, info, one) })));
            this.isKnown = true;
          }
        },
        () => undefined,
      );
      return () => (isLatest = false);
    });
  }

  find(key: string): Person | undefined {
    return this.all.find((person) => person.key === key);
  }
}
