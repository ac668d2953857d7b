/** The lists that a person's wishes come to. */

import { type DeviceList, type Listed, NO_KEY, readList } from './list.ts';
import type { CodeUse, Known, Lists } from './lists.ts';
import type { SignedOperation } from './signed.ts';
import { keysOf, VOTE_AFTER_US, wasListedLongEnough } from './votes.ts';

/** `name` is a key that has no label yet, and the one that it gets. */
export type Additions = { devices?: Listed[]; codes?: Listed[]; name?: { key: string; label: string } };

/** The next list: these keys of earlier ones, and new ones. */
export function nextList(
  lists: Lists,
  staying: readonly Known[],
  { devices = [], codes = [], name }: Additions = {},
): DeviceList {
  const part = (added: Listed[], isCode: boolean): Listed[] => {
    const again = staying
      .filter((known) => known.isCode === isCode)
      .map(({ key, label }) => ({ key, encryptionKey: NO_KEY, label: key === name?.key && label === '' ? name.label : '' }));
    return [...added, ...again].sort((a, b) => (a.key < b.key ? -1 : 1));
  };
  return { number: lists.number + 1, previous: lists.id, devices: part(devices, false), codes: part(codes, true) };
}

/** Who let this key in, who let that one in, and so on. */
function bringersOf(lists: Lists, key: string): string[] {
  const known = lists.ever.get(key);
  return known === undefined || known.age === 0 ? [] : [known.broughtBy, ...bringersOf(lists, known.broughtBy)];
}

/** The listed keys that this one let in, or that those let in, and so on. */
export function letInBy(lists: Lists, key: string): Known[] {
  return lists.keys.filter((known) => bringersOf(lists, known.key).includes(key));
}

/** Of those, what a thief of a lost device may have added: it is new, and did not let `own` in. */
export function suspects(lists: Lists, lost: string, own: string, nowUs: number): Known[] {
  const trusted = [own, ...bringersOf(lists, own)];
  return letInBy(lists, lost).filter(({ key, sinceUs }) => !trusted.includes(key) && nowUs - sinceUs < VOTE_AFTER_US);
}

/** What stays of the present list if somebody else used the code: nothing that came by it. */
export function withoutUse(lists: Lists, { code, list }: CodeUse): Known[] {
  const cameByIt = ({ key }: Known) =>
    [key, ...bringersOf(lists, key)].some((one) => {
      const known = lists.ever.get(one);
      return known?.broughtBy === code && known.age >= list;
    });
  return lists.keys.filter((known) => known.key !== code && !cameByIt(known));
}

/** The keys as they were before this one was struck off, without who did that, and new ones. */
export function asBefore(lists: Lists, { struck }: Known): Known[] {
  const before = [...(lists.at((struck?.list ?? 0) - 1) ?? [])].flatMap((key) => lists.ever.get(key) ?? []);
  return before.filter((known) => known.key !== struck?.by && wasListedLongEnough({ ...known, struck }, 0));
}

/**
 * Returns the list with which a revoked device overrides its revocation: the keys that another of
 * the person's devices has asked for, or else those from before. Ballots come from the replicas, so
 * they only select among known keys, and the list always follows the newest verified one.
 */
export function overrideList(lists: Lists, own: Known, ballots: readonly SignedOperation[]): DeviceList {
  const revoker = own.struck?.by ?? '';
  const fitting = ballots
    .filter(({ author }) => lists.ever.has(author) && author !== revoker && author !== own.key)
    .flatMap(({ payload }) => readList(payload) ?? [])
    .filter(({ previous }) => previous === lists.id)
    .map(keysOf)
    .find((keys) => keys.includes(own.key) && !keys.includes(revoker) && keys.every((key) => lists.ever.has(key)));
  return nextList(lists, fitting?.flatMap((key) => lists.ever.get(key) ?? []) ?? asBefore(lists, own));
}
