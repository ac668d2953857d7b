/** Addresses in a text: where a reader would end them, and where they really lead. */

import { lookOf } from '../alike.ts';

/** A letter of a script that sets no blank around a word, or joins endings to it as Korean does. */
export const UNSPACED =
  /[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Hangul}\p{sc=Thai}\p{sc=Lao}\p{sc=Khmer}\p{sc=Myanmar}ー]/u;

/** No other scheme than these two is ever followed. */
const START = /(?<![a-z0-9])https?:\/\//gi;
/** What ends an address. Nothing unseen is part of one, so that a link leads where it says. */
const STOP = /[\s<>"`\p{Cc}\p{Default_Ignorable_Code_Point}\p{Extended_Pictographic}\p{Regional_Indicator}]/u;
/** Brackets, quotes and stops. Beyond ASCII they end an address: no blank need follow them. */
const PUNCTUATION = /[\p{Ps}\p{Pe}\p{Pi}\p{Pf}\p{Terminal_Punctuation}…—～]/u;
/** What an address may end with. Other signs there belong to the sentence, or are marks. */
const LAST = /[\p{L}\p{M}\p{N}/#$%&+=@_-]/u;
const CLOSING: Record<string, string> = { '(': ')', '[': ']', '{': '}' };
/** Without a bound, each address behind an open bracket would be read to the end of the text. */
const MOST_OPEN = 4;
/** Matches at the end of words in which a `_` was opened. It reads from there backwards. */
const OPENED_MARK = /(?<=(?:^|\s)_+[^_\n]*)/y;

/** How long the address is with which `rest` begins. Brackets belong to it in pairs. */
function lengthOf(rest: string): number {
  const open: string[] = [];
  let [length, whole, previous, hasUnspaced] = [0, 0, '', false];
  for (const sign of rest) {
    const isUnspaced = UNSPACED.test(sign);
    // "…/plan明天见": the sentence goes on. "…/wiki/北京" is one address.
    const isNextWord = isUnspaced && !hasUnspaced && /[a-z0-9]/i.test(previous);
    const isClosing = ')]}'.includes(sign);
    if (isNextWord || STOP.test(sign) || (sign > '~' && PUNCTUATION.test(sign)) || (isClosing && open.pop() !== sign)) {
      break;
    }
    if (CLOSING[sign] !== undefined && open.push(CLOSING[sign]) > MOST_OPEN) {
      break;
    }
    length += sign.length;
    whole = open.length === 0 && (isClosing || LAST.test(sign)) ? length : whole;
    [previous, hasUnspaced] = [sign, hasUnspaced || isUnspaced];
  }
  return whole;
}

function parsed(link: string): URL | null {
  try {
    return new URL(link);
  } catch {
    return null;
  }
}

/** The text in pieces, every second of which is a link. */
export function splitLinks(text: string): string[] {
  const pieces: string[] = [];
  let [done, scanned] = [0, 0];
  for (const { index } of text.matchAll(START)) {
    if (index < scanned) {
      continue;
    }
    const before = text.slice(done, index);
    const found = text.slice(index, index + lengthOf(text.slice(index)));
    // Addresses do end with "_". It is a mark where one was opened before.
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

/** The letters of European languages, without those that pass for another one: ı, ĸ, ſ. */
const EUROPEAN = /^[a-z0-9ß-öø-İĲ-ķĹ-žșț-]*$/u;

/** Whether one part of a host's name can be taken for nothing but itself. */
function isPlainLabel(label: string): boolean {
  const isOtherScript = /^[\p{L}\p{M}0-9-]+$/u.test(label) && !/\p{sc=Latin}/u.test(label);
  return EUROPEAN.test(label) || (isOtherScript && /[^\x00-\x7f]/.test(lookOf(label)));
}

/**
 * A link as it is shown. A host that looks like another one is spelled as the browser will ask for
 * it, and a name that stands before the host, to be taken for it, is left out.
 */
export function shownLink(link: string): string {
  const url = parsed(link);
  const [, scheme = '', authority = '', rest = ''] = /^(\w+:\/\/)[/\\]*([^/\\?#]*)(.*)$/su.exec(link) ?? [];
  if (url === null) {
    return link;
  }
  const host = authority.replace(/:\d*$/, '').toLowerCase();
  const isInternational = url.hostname.includes('xn--') && host.split('.').every(isPlainLabel);
  return host === url.hostname || isInternational ? link : scheme + url.host + rest;
}
