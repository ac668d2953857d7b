/**
 * Replaces `localStorage` and `sessionStorage` with in-memory versions if they are unusable. A
 * browser that blocks site data throws on any access to them, and a full store throws on every
 * write.
 */

/** An in-memory `Storage`. As in the real one, the stored items are its own properties. */
class MemoryStorage {
  [place: string]: unknown;

  getItem(place: string): string | null {
    return Object.hasOwn(this, place) ? String(this[place]) : null;
  }
  setItem(place: string, value: string): void {
    this[place] = value;
  }
  removeItem(place: string): void {
    Reflect.deleteProperty(this, place);
  }
}

for (const name of ['localStorage', 'sessionStorage'] as const) {
  const memory = new MemoryStorage();
  try {
    // Copy the existing items first, because a full store still holds the pinned committee.
    Object.assign(memory, globalThis[name]);
    globalThis[name].setItem('outvote.trial', 'yes');
    globalThis[name].removeItem('outvote.trial');
  } catch {
    Object.defineProperty(globalThis, name, { value: memory, configurable: true });
  }
}

// This module is imported only for its side effect.
export {};
