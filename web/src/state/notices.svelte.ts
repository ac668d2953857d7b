/**
 * What is told outside of the page: the browser's notifications, for each room as the visitor
 * wishes.
 */

import { decodeContent } from '../lib/chat/content.ts';
import type { Entry } from '../lib/chat/entries.ts';
import type { RoomInfo } from '../lib/chat/rooms.ts';
import { previewOf, titleOf } from '../lib/chat/titles.ts';

export type Level = 'always' | 'mentions' | 'never';

const PLACE = 'outvote.notices';
const SOUND = 'outvote.sound';

function kept(): Record<string, Level> {
  try {
    const wishes: unknown = JSON.parse(localStorage.getItem(PLACE) ?? '{}');
    return wishes !== null && typeof wishes === 'object' ? (wishes as Record<string, Level>) : {};
  } catch {
    return {};
  }
}

export class Notices {
  #levels = $state.raw(kept());
  #isLoud = $state(localStorage.getItem(SOUND) === 'yes');

  /** Whether they are heard, too, in all rooms. */
  get isLoud(): boolean {
    return this.#isLoud;
  }

  set isLoud(isLoud: boolean) {
    this.#isLoud = isLoud;
    localStorage.setItem(SOUND, isLoud ? 'yes' : 'no');
  }

  /** Rooms of two tell always, unless they are told not to. */
  level(room: Pick<RoomInfo, 'name' | 'direct'>): Level {
    return this.#levels[room.name] ?? (room.direct === null ? 'mentions' : 'always');
  }

  get isBlocked(): boolean {
    return 'Notification' in globalThis && Notification.permission === 'denied';
  }

  /** Also asks the browser for leave, which it gives only to a click. */
  async set(room: string, level: Level): Promise<void> {
    this.#levels = { ...this.#levels, [room]: level };
    try {
      localStorage.setItem(PLACE, JSON.stringify(this.#levels));
    } catch {
      // It lasts as long as the page.
    }
    if (level !== 'never' && 'Notification' in globalThis && Notification.permission === 'default') {
      await Notification.requestPermission();
    }
  }

  tell(room: RoomInfo, entry: Entry, me: string, open: () => void): void {
    const level = this.level(room);
    const isWanted = level === 'always' || (level === 'mentions' && entry.notify.includes(me));
    if (
      !isWanted ||
      document.visibilityState === 'visible' ||
      !('Notification' in globalThis) ||
      Notification.permission !== 'granted'
    ) {
      return;
    }
    const notice = new Notification(titleOf(room), {
      body: previewOf(decodeContent(entry.content), room.direct === null ? entry.author : ''),
      tag: `${room.name} ${entry.index}`,
      silent: !this.isLoud,
    });
    notice.onclick = () => {
      window.focus();
      open();
      notice.close();
    };
  }
}

export const notices = new Notices();
