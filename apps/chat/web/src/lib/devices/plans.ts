/** Computes the next device list for actions such as adding, revoking and recovering devices. */

import { type DeviceList, type Listed, NO_KEY, readList } from './list.ts';
import type { CodeUse, DeviceRecord, DeviceChain } from './lists.ts';
import type { SignedOperation } from './signed.ts';
import { keysOf, OVERRIDE_AFTER_US, wasListedLongEnough } from './list-rules.ts';

/** The keys to add to a list. `name` gives a label to an existing key that has none. */
export type Additions = { devices?: Listed[]; codes?: Listed[]; name?: { key: string; label: string } };

/** Builds the next list from the existing keys in `remaining` and the additions. */
export function nextList(
  lists: DeviceChain,
  remaining: readonly DeviceRecord[],
  { devices = [], codes = [], name }: Additions = {},
): DeviceList {
  const part = (added: Listed[], isCode: boolean): Listed[] => {
    const again = remaining
      .filter((known) => known.isCode === isCode)
      .map(({ key, label }) => ({ key, encryptionKey: NO_KEY, label: key === name?.key && label === '' ? name.label : '' }));
    return [...added, ...again].sort((a, b) => (a.key < b.key ? -1 : 1));
  };
  return { number: lists.number + 1, previous: lists.id, devices: part(devices, false), codes: part(codes, true) };
}

/** Returns the key that added this key, then the key that added that one, and so on. */
function ancestorsOf(lists: DeviceChain, key: string): string[] {
  const known = lists.ever.get(key);
  return known === undefined || known.age === 0 ? [] : [known.addedByKey, ...ancestorsOf(lists, known.addedByKey)];
}

/** Returns the listed keys that this key added, directly or indirectly. */
export function addedBy(lists: DeviceChain, key: string): DeviceRecord[] {
  return lists.keys.filter((known) => ancestorsOf(lists, known.key).includes(key));
}

/**
 * Returns the keys that a thief may have added with the `lost` device. These are its recent
 * additions, except for `own` and the keys through which `own` was added.
 */
export function suspects(lists: DeviceChain, lost: string, own: string, nowUs: number): DeviceRecord[] {
  const trusted = [own, ...ancestorsOf(lists, own)];
  return addedBy(lists, lost).filter(({ key, sinceUs }) => !trusted.includes(key) && nowUs - sinceUs < OVERRIDE_AFTER_US);
}

/**
 * Returns the current keys without this recovery code and everything added through this use of it.
 * This undoes a use of the code by a stranger.
 */
export function withoutUse(lists: DeviceChain, { code, list }: CodeUse): DeviceRecord[] {
  const wasAddedByIt = ({ key }: DeviceRecord) =>
    [key, ...ancestorsOf(lists, key)].some((one) => {
      const known = lists.ever.get(one);
      return known?.addedByKey === code && known.age >= list;
    });
  return lists.keys.filter((known) => known.key !== code && !wasAddedByIt(known));
}

/**
 * Returns the keys that were listed just before this key was revoked, except for the revoker and
 * recently added keys.
 */
export function asBefore(lists: DeviceChain, { revocation }: DeviceRecord): DeviceRecord[] {
  const before = [...(lists.at((revocation?.list ?? 0) - 1) ?? [])].flatMap((key) => lists.ever.get(key) ?? []);
  return before.filter((known) => known.key !== revocation?.by && wasListedLongEnough({ ...known, revocation }, 0));
}

/**
 * Returns the list with which a revoked device overrides its revocation: the keys that another of
 * the person's devices has asked for, or else those from before. Ballots come from the replicas, so
 * they only select among known keys, and the list always follows the newest verified one.
 */
export function overrideList(lists: DeviceChain, own: DeviceRecord, ballots: readonly SignedOperation[]): DeviceList {
  const revoker = own.revocation?.by ?? '';
  const fitting = ballots
    .filter(({ author }) => lists.ever.has(author) && author !== revoker && author !== own.key)
    .flatMap(({ payload }) => readList(payload) ?? [])
    .filter(({ previous }) => previous === lists.id)
    .map(keysOf)
    .find((keys) => keys.includes(own.key) && !keys.includes(revoker) && keys.every((key) => lists.ever.has(key)));
  return nextList(lists, fitting?.flatMap((key) => lists.ever.get(key) ?? []) ?? asBefore(lists, own));
}
