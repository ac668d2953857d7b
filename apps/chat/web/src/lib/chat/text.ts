/** Truncates long messages for display and for search results. */

/** The maximum number of lines shown before a message is expanded. */
const MAX_LINES = 20;
/**
 * The maximum number of characters shown before a message is expanded, because one long line takes
 * as much space as many short ones.
 */
const MAX_CHARACTERS = 2_000;
/** The length of a search excerpt, and the number of its characters that precede the match. */
const MAX_LISTED = 160;
const MAX_BEFORE = 30;

/** Returns the beginning of a long text, or the whole text if it is short enough. */
export function beginning(text: string): string {
  const lines = text.split('\n', MAX_LINES).join('\n');
  if (lines.length <= MAX_CHARACTERS) {
    return lines;
  }
  // Avoid cutting a surrogate pair or a link in two. If the text is one long link, show all of it.
  const whole = lines.slice(0, MAX_CHARACTERS).replace(/(?:https?:\S*|[\ud800-\udbff])$/i, '');
  return whole.trim() === '' ? lines : whole;
}

/** Returns a one-line excerpt around position `at`, starting at a word boundary. */
export function excerpt(text: string, at: number): string {
  const from = Math.max(0, at - MAX_BEFORE);
  const start = from === 0 ? 0 : from + Math.max(0, text.slice(from - 1, at).search(/\s/u));
  return (start > 0 ? '… ' : '') + text.slice(start, start + MAX_LISTED);
}
