/** Finds URLs in a message, and displays them so that their real destination is clear. */

import { skeletonOf } from '../text/lookalike-names.ts';

/**
 * Matches a letter of a script that has no spaces between words, or that attaches suffixes to words
 * as Korean does.
 */
export const UNSPACED =
  /[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Hangul}\p{sc=Thai}\p{sc=Lao}\p{sc=Khmer}\p{sc=Myanmar}ー]/u;

/** Matches the start of a URL. Only `http` and `https` URLs and `www.` addresses become links. */
const START = /(?<![a-z0-9])https?:\/\/|(?<![a-z0-9@./-])www\./gi;
/** Matches an address without a scheme, which must begin with a whole host name. */
const BARE = /^www(\.[\p{L}\p{M}\p{N}-]+){2,}(:\d+)?([/?#]|$)/iu;
/**
 * Matches characters that end a URL. These include invisible characters, so that a link's target
 * equals its visible text.
 */
const STOP = /[\s<>"`\p{Cc}\p{Default_Ignorable_Code_Point}\p{Extended_Pictographic}\p{Regional_Indicator}]/u;
/**
 * Matches brackets, quotes and sentence punctuation. The non-ASCII ones end a URL, because they are
 * often not followed by a space.
 */
const PUNCTUATION = /[\p{Ps}\p{Pe}\p{Pi}\p{Pf}\p{Terminal_Punctuation}…—～]/u;
/** Matches a valid last character of a URL. Other trailing characters are punctuation or markup. */
const LAST = /[\p{L}\p{M}\p{N}/#$%&+=@_-]/u;
const CLOSING: Record<string, string> = { '(': ')', '[': ']', '{': '}' };
/**
 * The maximum bracket depth in a URL. Without it, each URL with an unclosed bracket would be
 * scanned to the end of the text.
 */
const MAX_OPEN = 4;
/**
 * Matches at the end of text that contains an opening `_` emphasis marker, by looking backwards.
 */
const OPENED_MARK = /(?<=(?:^|\s)_+[^_\n]*)/y;

/** Returns the length of the URL at the start of `rest`. Only balanced brackets are included. */
function lengthOf(rest: string): number {
  const open: string[] = [];
  let length = 0;
  let whole = 0;
  let previous = '';
  let hasUnspaced = false;
  for (const sign of rest) {
    const isUnspaced = UNSPACED.test(sign);
    // In "…/plan明天见" the sentence continues after the URL, but "…/wiki/北京" is a single URL.
    const isNextWord = isUnspaced && !hasUnspaced && /[a-z0-9]/i.test(previous);
    const isClosing = ')]}'.includes(sign);
    if (isNextWord || STOP.test(sign) || (sign > '~' && PUNCTUATION.test(sign)) || (isClosing && open.pop() !== sign)) {
      break;
    }
    if (CLOSING[sign] !== undefined && open.push(CLOSING[sign]) > MAX_OPEN) {
      break;
    }
    length += sign.length;
    whole = open.length === 0 && (isClosing || LAST.test(sign)) ? length : whole;
    previous = sign;
    hasUnspaced = hasUnspaced || isUnspaced;
  }
  return whole;
}

/** Returns the URL that a link leads to. */
export const targetOf = (link: string) => (BARE.test(link) ? `https://${link}` : link);

function parsed(link: string): URL | null {
  try {
    // Without this check, "www.example:" would pass as a scheme.
    return /^https?:/i.test(targetOf(link)) ? new URL(targetOf(link)) : null;
  } catch {
    return null;
  }
}

/** Splits text into alternating plain parts and links. The links are at the odd indexes. */
export function splitLinks(text: string): string[] {
  const pieces: string[] = [];
  let done = 0;
  let scanned = 0;
  for (const { index } of text.matchAll(START)) {
    if (index < scanned) {
      continue;
    }
    const before = text.slice(done, index);
    const found = text.slice(index, index + lengthOf(text.slice(index)));
    // A trailing "_" is part of the URL, unless it closes an earlier emphasis marker.
    OPENED_MARK.lastIndex = before.length;
    const link = found.endsWith('_') && OPENED_MARK.test(before) ? found.replace(/(?<!_)_+$/, '') : found;
    scanned = index + found.length;
    if (parsed(link) !== null) {
      pieces.push(before, link);
      done = index + link.length;
    }
  }
  return [...pieces, text.slice(done)];
}

/** Matches the letters of European languages, except for the lookalikes ı, ĸ and ſ. */
const EUROPEAN = /^[a-z0-9ß-öø-İĲ-ķĹ-žșț-]*$/u;

/** Returns true if this label of a host name cannot be mistaken for a different one. */
function isPlainLabel(label: string): boolean {
  const isOtherScript = /^[\p{L}\p{M}0-9-]+$/u.test(label) && !/\p{sc=Latin}/u.test(label);
  return EUROPEAN.test(label) || (isOtherScript && /[^\x00-\x7f]/.test(skeletonOf(label)));
}

/**
 * Returns the text to display for a link. A lookalike host is shown as the browser will request it
 * (in Punycode), and a user name before the host is removed because it could be mistaken for the
 * host.
 */
export function shownLink(link: string): string {
  const url = parsed(link);
  const [, scheme = '', authority = '', rest = ''] = /^(\w+:\/\/)?[/\\]*([^/\\?#]*)(.*)$/su.exec(link) ?? [];
  if (url === null) {
    return link;
  }
  const host = authority.replace(/:\d*$/, '').toLowerCase();
  const isInternational = url.hostname.includes('xn--') && host.split('.').every(isPlainLabel);
  return host === url.hostname || isInternational ? link : scheme + url.host + rest;
}
