/** Finds the rows of a list that are on the screen, from their real positions. */

/**
 * Returns the indexes of the rows that the user can see. The last one counts once half of it is
 * visible, or its beginning has reached the top.
 */
export function seenRows(scroller: Element): number[] {
  const box = scroller.getBoundingClientRect();
  return [...scroller.querySelectorAll<HTMLElement>('[data-index]')].flatMap((row) => {
    const { top, bottom } = row.getBoundingClientRect();
    const isSeen = bottom > box.top && ((top + bottom) / 2 <= box.bottom || top <= box.top);
    return isSeen ? [Number(row.dataset['index'])] : [];
  });
}
