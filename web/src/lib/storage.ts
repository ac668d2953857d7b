/**
 * A browser that blocks a site's data throws at the mere mention of `localStorage`, and a full one
 * at each write. There the page gets stores that last as long as it does, under the same names.
 */

/** As in the real one, what is stored are its own properties. */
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
    // What a full store holds still counts: the committee that this browser trusts is there.
    Object.assign(memory, globalThis[name]);
    globalThis[name].setItem('outvote.trial', 'yes');
    globalThis[name].removeItem('outvote.trial');
  } catch {
    Object.defineProperty(globalThis, name, { value: memory, configurable: true });
  }
}

// It is loaded for what it does.
export {};
