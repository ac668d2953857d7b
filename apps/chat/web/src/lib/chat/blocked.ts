/**
 * The users that this user has blocked. The list is stored only in this browser and is never sent
 * anywhere.
 */

import { cell } from 'outvote-client/browser';
import { scoped } from '../storage/scope.ts';
import { saveSetting, readSetting } from '../storage/settings.ts';

const PLACE = scoped('outvote.blocked');

export class Blocked {
  readonly #keys = cell<readonly string[]>([]);

  constructor() {
    this.read();
  }

  get keys(): readonly string[] {
    return this.#keys.value;
  }

  /** Reloads the list from storage, because another tab may have changed it. */
  read(): void {
    const kept = readSetting(PLACE);
    const keys = Array.isArray(kept) ? kept.filter((key) => typeof key === 'string') : [];
    if (keys.join() !== this.keys.join()) {
      this.#keys.value = keys;
    }
  }

  has(key: string): boolean {
    return this.keys.includes(key);
  }

  set(key: string, isBlocked: boolean): void {
    this.#keys.value = [...this.keys.filter((other) => other !== key), ...(isBlocked ? [key] : [])];
    saveSetting(PLACE, this.keys);
  }
}
