/** Finds the rows of a list that are on the screen, from their real positions. */

/**
 * Returns the indexes of the rows that the user can see. A row counts once half of it is visible,
 * or once it fills half of the list.
 */
export function seenRows(scroller: Element): number[] {
  const box = scroller.getBoundingClientRect();
  return [...scroller.querySelectorAll<HTMLElement>('[data-row]')].flatMap((row) => {
    const { top, bottom, height } = row.getBoundingClientRect();
    const visibleHeight = Math.min(bottom, box.bottom) - Math.max(top, box.top);
    return visibleHeight >= Math.min(height, box.height) / 2 ? [Number(row.dataset['row'])] : [];
  });
}

/** Returns how far a row begins below the list's upper edge, or `null` if it is not rendered. */
export function offsetOf(scroller: Element, index: number): number | null {
  const row = scroller.querySelector(`[data-row="${index}"]`);
  return row && row.getBoundingClientRect().top - scroller.getBoundingClientRect().top;
}
