/** The part of a long text that is shown first, and the part that a search shows. */

/** Lines shown at once. */
const MOST_LINES = 20;
/** Characters shown at once: a long line fills as much of the page as many short ones. */
const MOST_CHARACTERS = 2_000;
/** Characters shown of a message that was found, and how many of them before what was sought. */
const [MOST_LISTED, MOST_BEFORE] = [160, 30];

/** The beginning of a text that is too long to be shown whole at once; any other as it is. */
export function beginning(text: string): string {
  const lines = text.split('\n', MOST_LINES).join('\n');
  if (lines.length <= MOST_CHARACTERS) {
    return lines;
  }
  // Neither a character nor a link is cut in two. Where there is nothing but a long link, it is
  // shown.
  const whole = lines.slice(0, MOST_CHARACTERS).replace(/(?:https?:\S*|[\ud800-\udbff])$/i, '');
  return whole.trim() === '' ? lines : whole;
}

/** The part of a text around a place in it, for one line of a list. It begins with a whole word. */
export function excerpt(text: string, at: number): string {
  const from = Math.max(0, at - MOST_BEFORE);
  const start = from === 0 ? 0 : from + Math.max(0, text.slice(from - 1, at).search(/\s/u));
  return (start > 0 ? '… ' : '') + text.slice(start, start + MOST_LISTED);
}
