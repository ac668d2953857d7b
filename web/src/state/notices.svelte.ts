/** Of which messages the visitor wishes to be notified, and whether the browser allows it. */

import type { Entry } from '../lib/chat/entries.ts';
import type { RoomInfo } from '../lib/chat/rooms.ts';
import { keep, readKept } from '../lib/kept.ts';
import { scoped } from '../lib/scope.ts';
import { blocked } from './blocked.svelte.ts';

export type Level = 'always' | 'mentions' | 'never';
type Room = Pick<RoomInfo, 'name' | 'direct' | 'members' | 'role'>;

const PLACE = scoped('outvote.notices');
const SOUND = scoped('outvote.sound');
const DECLINED = scoped('outvote.notices-declined');
/** In a room of so many people at most, every message is meant for each of them. */
const FEW = 20;

const permissionNow = () => ('Notification' in globalThis ? Notification.permission : 'impossible');

export class Notices {
  permission = $state<NotificationPermission | 'impossible'>('default');
  /** Whether the visitor said yes just now, and the browser no. */
  isRefused = $state(false);
  #levels = $state.raw<ReadonlyMap<string, Level>>(new Map());
  #isLoud = $state(false);
  #isDeclined = $state(false);

  constructor() {
    this.read();
  }

  /** Takes what another tab, or the browser's settings, may have changed. */
  read(): void {
    this.permission = permissionNow();
    this.#levels = new Map(Object.entries(readKept(PLACE) ?? {}));
    this.#isLoud = localStorage.getItem(SOUND) === 'yes';
    this.#isDeclined = readKept(DECLINED) === true;
  }

  /** Whether they are heard, too, in all rooms. */
  get isLoud(): boolean {
    return this.#isLoud;
  }

  set isLoud(isLoud: boolean) {
    this.#isLoud = isLoud;
    localStorage.setItem(SOUND, isLoud ? 'yes' : 'no');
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

  /** Whether neither the visitor nor the browser has said yet whether there may be any. */
  get isUndecided(): boolean {
    return this.permission === 'default' && !this.#isDeclined;
  }

  /** Asks the browser, which listens only after a click. */
  async allow(): Promise<void> {
    if (permissionNow() === 'default') {
      await Notification.requestPermission();
    }
    this.permission = permissionNow();
    this.isRefused = this.permission !== 'granted';
  }

  decline(): void {
    this.#isDeclined = true;
    keep(DECLINED, true);
  }

  /** What the visitor chose for a room; `undefined` where it is as usual. */
  wish(room: string): Level | undefined {
    return this.#levels.get(room);
  }

  keepWish(room: string, level: Level | undefined): void {
    const others = [...this.#levels].filter(([name]) => name !== room);
    this.#levels = new Map(level === undefined ? others : [...others, [room, level]]);
    keep(PLACE, Object.fromEntries(this.#levels));
  }

  async set(room: string, level: Level): Promise<void> {
    this.keepWish(room, level);
    if (level !== 'never' && this.permission === 'default') {
      await this.allow();
    }
  }
}

export const notices = new Notices();
