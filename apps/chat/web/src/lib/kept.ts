/** Stores small settings as JSON in `localStorage`. */

/** Returns the stored value, or `null` if it is missing or unreadable. */
export function readKept(place: string): unknown {
  try {
    return JSON.parse(localStorage.getItem(place) ?? 'null');
  } catch {
    return null;
  }
}

export function keep(place: string, value: unknown): void {
  try {
    localStorage.setItem(place, JSON.stringify(value));
  } catch {
    // Storage failed, so the setting will not survive a reload.
  }
}
