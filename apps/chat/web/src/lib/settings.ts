/** Stores small settings as JSON in `localStorage`. */

/** Returns the stored value, or `null` if it is missing or unreadable. */
export function readSetting(place: string): unknown {
  try {
    return JSON.parse(localStorage.getItem(place) ?? 'null');
  } catch {
    return null;
  }
}

export function saveSetting(place: string, value: unknown): void {
  try {
    localStorage.setItem(place, JSON.stringify(value));
  } catch {
    // Storage failed, so the setting will not survive a reload.
  }
}
