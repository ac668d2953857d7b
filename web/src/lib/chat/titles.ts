/** What rooms and their newest messages are called where they are listed. */

import { escapeName } from '../escape.ts';
import type { Content } from './content.ts';
import { LOBBY, type RoomInfo } from './rooms.ts';

const MOST_CHARACTERS = 120;

export function titleOf({ name, direct }: Pick<RoomInfo, 'name' | 'direct'>): string {
  return direct !== null ? escapeName(direct.name) : name === LOBBY ? 'Lobby' : escapeName(name);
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
