/** The titles, icons and message previews shown in the room list. */

import { withoutChoices } from '../polls/format.ts';
import { withIsolatedMentions } from '../text/direction.ts';
import { escapeName } from '../text/escape.ts';
import { skeletonOf } from '../text/lookalike-names.ts';
import type { Content, File } from './content.ts';
import type { People } from './people.ts';
import { hasRandomName, isDirect, LOBBY, type Appearance, type RoomInfo } from './rooms.ts';

const MAX_CHARACTERS = 120;

export function titleOf({ name, direct }: Pick<RoomInfo, 'name' | 'direct'>, appearance?: Appearance): string {
  return escapeName(direct?.name ?? (appearance?.title || plainTitle(name)));
}

type Naming = {
  people: Pick<People, 'shown'>;
  rooms: { list: readonly RoomInfo[]; appearances: { of(room: string): Appearance | undefined } };
};

/** The results of `likenessOf`, because the room list compares all pairs of titles. */
const likenesses = new Map<string, string>();

/** Returns a form that is equal for titles which differ in case, punctuation or homoglyphs. */
function likenessOf(title: string): string {
  const likeness = likenesses.get(title) ?? skeletonOf(title).replace(/[\p{P}\p{Z}]/gu, '');
  likenesses.set(title, likeness);
  return likeness;
}

function privateTitles({ list, appearances }: Naming['rooms']): Set<string> {
  const closed = list.filter(({ access }) => access !== 'public');
  return new Set(closed.map((room) => likenessOf(titleOf(room, appearances.of(room.name)))));
}

/**
 * Returns a room's display title. A direct message room is named after the other user, with a key
 * tag if that name is ambiguous. A public room that could be taken for a private one says so first.
 */
export function shownTitle({ people, rooms }: Naming, room: Pick<RoomInfo, 'name' | 'direct'> & Partial<RoomInfo>): string {
  if (room.direct !== null) {
    return people.shown(room.direct.key, room.direct.name);
  }
  const title = titleOf(room, rooms.appearances.of(room.name));
  const plain = titleOf(room);
  if (room.access === 'public' && privateTitles(rooms).has(likenessOf(title))) {
    return `Public room: ${title}`;
  }
  // Titles are not unique, so outsiders also see the name, and later private rooms get a number.
  const isEarlier = (other: RoomInfo) =>
    other.createdUs < (room.createdUs ?? 0) &&
    other.role !== null &&
    other.direct === null &&
    titleOf(other, rooms.appearances.of(other.name)) === title;
  const earlier = room.access === 'invite-only' ? rooms.list.filter(isEarlier).length : 0;
  return earlier > 0 ? `${title} (${earlier + 1})` : room.role === null && title !== plain ? `${title} (${plain})` : title;
}

/** Returns the default title of a room that was never renamed. */
export function plainTitle(name: string): string {
  return name === LOBBY ? 'Lobby' : hasRandomName(name) ? 'Private room' : isDirect(name) ? 'Direct message' : name;
}

/**
 * Returns the character shown in an avatar. Replicas accept any text as `sign`, so only its first
 * character is used.
 */
export function iconTextOf(name: string, sign = ''): string {
  const first = sign !== '' && 'Segmenter' in Intl ? new Intl.Segmenter().segment(sign).containing(0)?.segment : [...sign][0];
  if (first !== undefined && escapeName(first) === first && !/\p{M}{3}/u.test(first)) {
    return first;
  }
  return ([...escapeName(name)].find((character) => /[\p{L}\p{N}\p{Emoji}]/u.test(character)) ?? '·').toLocaleUpperCase();
}

/**
 * Returns the name to show for a message. An imported nickname is always followed by the real
 * author, who could have made it up.
 */
export function senderNameOf({ nick }: { nick?: string }, author: string): string {
  return nick === undefined ? author : `${nick} (via ${author})`;
}

/** Names the kind of an attachment, as in "a video". */
export function describeFile({ blob, media, width }: Pick<File, 'blob' | 'media' | 'width'>): string {
  if (blob?.waveform.length) {
    return 'a voice message';
  }
  return blob !== undefined && media.startsWith('video/') ? 'a video' : width > 0 ? 'a picture' : 'a file';
}

/**
 * Returns a one-line preview of a message, which starts with the author's name unless that is
 * empty.
 */
export function previewOf(content: Content, author: string): string {
  const person = escapeName(author);
  switch (content.kind) {
    case 'text':
    case 'edit':
      if (content.kind === 'text' && content.reported) {
        return `${person || 'They'} reported a message`;
      }
      return `${person === '' ? '' : `${person}: `}${withIsolatedMentions(withoutChoices(content.text).slice(0, MAX_CHARACTERS).replace(/\s+/g, ' '))}`;
    case 'file': {
      const what = describeFile(content);
      return person === '' ? `Sent ${what}` : `${person} sent ${what}`;
    }
    default:
      return `${person || 'Somebody'} sent a message`;
  }
}
