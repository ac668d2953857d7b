/** What rooms and their newest messages are called where they are listed. */

import { escapeName } from '../escape.ts';
import type { Content } from './content.ts';
import { isDrawn, LOBBY, type Look, type RoomInfo } from './rooms.ts';

const MOST_CHARACTERS = 120;

export function titleOf({ name, direct }: Pick<RoomInfo, 'name' | 'direct'>, look?: Look): string {
  return escapeName(direct?.name ?? (look?.title || plainTitle(name)));
}

/** What a room is called that was never renamed. */
export function plainTitle(name: string): string {
  return name === LOBBY ? 'Lobby' : isDrawn(name) ? 'Closed room' : name;
}

/** What stands in a face. Replicas take any text as a sign, so only its beginning counts. */
export function signOf(name: string, sign = ''): string {
  const first = sign !== '' && 'Segmenter' in Intl ? new Intl.Segmenter().segment(sign).containing(0)?.segment : [...sign][0];
  if (first !== undefined && escapeName(first) === first && !/\p{M}{3}/u.test(first)) {
    return first;
  }
  return ([...escapeName(name)].find((character) => /[\p{L}\p{N}\p{Emoji}]/u.test(character)) ?? '·').toLocaleUpperCase();
}

/** Who said it. A nick never stands alone, since its author may write any. */
export function speakerOf({ nick }: { nick?: string }, author: string): string {
  return nick === undefined ? author : `${nick} (via ${author})`;
}

/** What was said, in one line, and by whom, unless that goes without saying. */
export function previewOf(content: Content, author: string): string {
  const who = escapeName(author);
  switch (content.kind) {
    case 'text':
    case 'edit':
      if (content.kind === 'text' && content.reported) {
        return `${who || 'They'} reported a message`;
      }
      return `${who === '' ? '' : `${who}: `}${content.text.slice(0, MOST_CHARACTERS).replace(/\s+/g, ' ')}`;
    case 'file': {
      const what = content.width > 0 ? 'a picture' : 'a file';
      return who === '' ? `Sent ${what}` : `${who} sent ${what}`;
    }
    default:
      return `${who || 'Somebody'} wrote something`;
  }
}
