/** Small wishes that the browser keeps as JSON. */

/** `null` where nothing is kept, or nothing that can be read. */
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
    // It lasts as long as the page.
  }
}
