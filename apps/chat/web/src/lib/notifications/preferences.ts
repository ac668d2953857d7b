/** Decides which messages cause a notification, in the page and in the service worker. */

import type { Blocked } from '../chat/blocked.ts';
import { cell } from 'outvote-client/browser';
import type { Entry } from '../chat/entries.ts';
import type { RoomInfo } from '../chat/rooms.ts';
import { scoped } from '../storage/scope.ts';
import { readSetting, saveSetting, saveText } from '../storage/settings.ts';

export type Level = 'always' | 'mentions' | 'never';
type Room = Pick<RoomInfo, 'name' | 'direct' | 'members' | 'role'>;

const PLACE = scoped('outvote.notices');
const SOUND = scoped('outvote.sound');
/** In a room with at most this many members, every message triggers a notification by default. */
const FEW = 20;
/** The levels by their encoded numbers. A room without a chosen level uses the default. */
export const LEVELS = [undefined, 'always', 'mentions', 'never'] as const;

export class NotificationPreferences {
  readonly #levels = cell<ReadonlyMap<string, Level>>(new Map());
  readonly #hasSound = cell(false);
  readonly #blocked: Blocked;

  /** The preferences are empty until `read` is called. */
  constructor(blocked: Blocked) {
    this.#blocked = blocked;
  }

  read(): void {
    this.#levels.value = new Map(Object.entries(readSetting(PLACE) ?? {}));
    // Push needs HTTPS, and nobody notices a silent notification on a phone in a pocket.
    const byDefault = 'location' in globalThis && location.protocol === 'https:' ? 'yes' : 'no';
    this.#hasSound.value = (localStorage.getItem(SOUND) ?? byDefault) === 'yes';
  }

  /** Whether notifications play a sound. This applies to all rooms. */
  get hasSound(): boolean {
    return this.#hasSound.value;
  }

  set hasSound(hasSound: boolean) {
    this.#hasSound.value = hasSound;
    saveText(SOUND, hasSound ? 'yes' : 'no');
  }

  level({ name, direct, members, role }: Room): Level {
    if (direct !== null && this.#blocked.has(direct.key)) {
      return 'never';
    }
    return this.#levels.value.get(name) ?? (direct !== null || (role !== null && members <= FEW) ? 'always' : 'mentions');
  }

  isWanted(room: Room, { key, notify }: Pick<Entry, 'key' | 'notify'>, me: string): boolean {
    const level = this.level(room);
    return !this.#blocked.has(key) && (level === 'always' || (level === 'mentions' && notify.includes(me)));
  }

  /** Returns how many of a room's unread messages qualify for a notification. */
  countWanted(room: Room & Pick<RoomInfo, 'mentions'>, unread: number): number {
    return { always: unread, mentions: Math.min(room.mentions, unread), never: 0 }[this.level(room)];
  }

  /** Returns the user's notification level for a room, or `undefined` if the default applies. */
  chosenLevel(room: string): Level | undefined {
    return this.#levels.value.get(room);
  }

  savePreference(room: string, level: Level | undefined): void {
    const others = [...this.#levels.value].filter(([name]) => name !== room);
    this.#levels.value = new Map(level === undefined ? others : [...others, [room, level]]);
    saveSetting(PLACE, Object.fromEntries(this.#levels.value));
  }
}
