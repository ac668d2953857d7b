/**
 * The users that this user has blocked. The list is stored only in this browser and is never sent
 * anywhere.
 */

import { saveSetting, readSetting } from '../lib/settings.ts';
import { scoped } from '../lib/scope.ts';

const PLACE = scoped('outvote.blocked');

export class Blocked {
  keys = $state.raw<readonly string[]>([]);

  constructor() {
    this.read();
  }

  /** Reloads the list from storage, because another tab may have changed it. */
  read(): void {
    const kept = readSetting(PLACE);
    const keys = Array.isArray(kept) ? kept.filter((key) => typeof key === 'string') : [];
    if (keys.join() !== this.keys.join()) {
      this.keys = keys;
    }
  }

  has(key: string): boolean {
    return this.keys.includes(key);
  }

  set(key: string, isBlocked: boolean): void {
    this.keys = [...this.keys.filter((other) => other !== key), ...(isBlocked ? [key] : [])];
    saveSetting(PLACE, this.keys);
  }
}

export const blocked = new Blocked();
