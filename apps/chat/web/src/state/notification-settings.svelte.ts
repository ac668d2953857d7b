/** The user's notification preferences, and the browser's notification permission. */

import type { Entry } from '../lib/chat/entries.ts';
import type { RoomInfo } from '../lib/chat/rooms.ts';
import { saveSetting, readSetting } from '../lib/settings.ts';
import { scoped } from '../lib/scope.ts';
import { blocked } from './blocked.svelte.ts';

export type Level = 'always' | 'mentions' | 'never';
type Room = Pick<RoomInfo, 'name' | 'direct' | 'members' | 'role'>;

const PLACE = scoped('outvote.notices');
const SOUND = scoped('outvote.sound');
const DECLINED = scoped('outvote.notices-declined');
/** In a room with at most this many members, every message triggers a notification by default. */
const FEW = 20;

const permissionNow = () => ('Notification' in globalThis ? Notification.permission : 'impossible');

export class NotificationSettings {
  permission = $state<NotificationPermission | 'impossible'>('default');
  /** True if the user has just enabled notifications but the browser refused permission. */
  isRefused = $state(false);
  #levels = $state.raw<ReadonlyMap<string, Level>>(new Map());
  #hasSound = $state(false);
  #isDeclined = $state(false);

  constructor() {
    this.read();
  }

  /**
   * Reloads the preferences and the permission, which another tab or the browser's settings may
   * have changed.
   */
  read(): void {
    this.permission = permissionNow();
    this.#levels = new Map(Object.entries(readSetting(PLACE) ?? {}));
    this.#hasSound = localStorage.getItem(SOUND) === 'yes';
    this.#isDeclined = readSetting(DECLINED) === true;
  }

  /** Whether notifications play a sound. This applies to all rooms. */
  get hasSound(): boolean {
    return this.#hasSound;
  }

  set hasSound(hasSound: boolean) {
    this.#hasSound = hasSound;
    localStorage.setItem(SOUND, hasSound ? 'yes' : 'no');
  }

  level({ name, direct, members, role }: Room): Level {
    if (direct !== null && blocked.has(direct.key)) {
      return 'never';
    }
    return this.#levels.get(name) ?? (direct !== null || (role !== null && members <= FEW) ? 'always' : 'mentions');
  }

  isWanted(room: Room, { key, notify }: Pick<Entry, 'key' | 'notify'>, me: string): boolean {
    const level = this.level(room);
    return !blocked.has(key) && (level === 'always' || (level === 'mentions' && notify.includes(me)));
  }

  /** Returns how many of a room's unread messages qualify for a notification. */
  countWanted(room: Room & Pick<RoomInfo, 'mentions'>, unread: number): number {
    return { always: unread, mentions: Math.min(room.mentions, unread), never: 0 }[this.level(room)];
  }

  /** True if neither the user nor the browser has decided yet whether to allow notifications. */
  get isUndecided(): boolean {
    return this.permission === 'default' && !this.#isDeclined;
  }

  /** Requests the browser's permission. Browsers allow this only after a click. */
  async allow(): Promise<void> {
    if (permissionNow() === 'default') {
      await Notification.requestPermission();
    }
    this.permission = permissionNow();
    this.isRefused = this.permission !== 'granted';
  }

  decline(): void {
    this.#isDeclined = true;
    saveSetting(DECLINED, true);
  }

  /** Returns the user's notification level for a room, or `undefined` if the default applies. */
  chosenLevel(room: string): Level | undefined {
    return this.#levels.get(room);
  }

  savePreference(room: string, level: Level | undefined): void {
    const others = [...this.#levels].filter(([name]) => name !== room);
    this.#levels = new Map(level === undefined ? others : [...others, [room, level]]);
    saveSetting(PLACE, Object.fromEntries(this.#levels));
  }

  async set(room: string, level: Level): Promise<void> {
    this.savePreference(room, level);
    if (level !== 'never' && this.permission === 'default') {
      await this.allow();
    }
  }
}

export const notificationSettings = new NotificationSettings();
