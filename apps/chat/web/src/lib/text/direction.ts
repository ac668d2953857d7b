/**
 * Keeps a mention from deciding a text's direction. Browsers go by the first letter, which in
 * "@Tom" and a Hebrew sentence belongs to the name.
 */

/** Matches the blocks of the right-to-left scripts, such as Hebrew and Arabic. */
const RIGHT_TO_LEFT = /[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]/u;
/** Matches a word that looks like a mention, whether or not its user is known. */
const MENTION = /(?<![^\s\u2068])([@＠][\p{L}\p{M}\p{N}_.-]*[\p{L}\p{M}\p{N}])/u;

/** Splits a text so that the parts at odd positions are mentions that need their own direction. */
export const splitAtMentions = (text: string): string[] => (RIGHT_TO_LEFT.test(text) ? text.split(MENTION) : [text]);

/** Encloses each mention in Unicode's isolation marks, for a text that is shown without markup. */
export function withIsolatedMentions(text: string): string {
  return splitAtMentions(text)
    .map((part, at) => (at % 2 === 1 ? `\u2068${part}\u2069` : part))
    .join('');
}

/**
 * Returns a text's `dir` attribute. The value `auto` goes by the first letter even inside isolation
 * marks.
 */
export function directionOf(text: string): 'auto' | 'ltr' | 'rtl' {
  const [before = '', ...rest] = splitAtMentions(text);
  const first = /\p{L}/u.exec(rest.filter((_, at) => at % 2 === 1).join(''))?.[0];
  return first === undefined || /\p{L}/u.test(before) ? 'auto' : RIGHT_TO_LEFT.test(first) ? 'rtl' : 'ltr';
}
