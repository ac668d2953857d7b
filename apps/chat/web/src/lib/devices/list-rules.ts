/**
 * The rules for replacing a device list. This mirrors `devices/lists.rs`. Any listed key can sign
 * the next list. A recovery override (a "vote"), signed by a recovery code or two devices, can undo
 * such changes. Between two overrides, the one signed by older keys wins.
 */

import { areEqual } from 'outvote-client/encoding';
import { type DeviceList, type Listed, NO_KEY } from './list.ts';

export const DAY_US = 24 * 3_600 * 1_000_000;
/** How long a key must be listed before it can sign a recovery override. */
export const OVERRIDE_AFTER_US = 7 * DAY_US;
/** How long a key keeps that right after being revoked. */
export const OVERRIDE_KEPT_US = 90 * DAY_US;

/** A key that is or was on a user's device list. */
export type DeviceRecord = {
  key: string;
  isCode: boolean;
  label: string;
  /** The key's public encryption key, or `null` if none has been set yet. */
  encryptionKey: Uint8Array | null;
  version: number;
  /**
   * The number of the first list that contained the key, followed by that list's time and signer.
   */
  age: number;
  sinceUs: number;
  addedByKey: string;
  /**
   * True for a recovery code created by a user's only device. Such a code has no waiting period.
   */
  votesAtOnce: boolean;
  /** The list that revoked the key, or `null` if the key is still listed. */
  revocation: { list: number; timeUs: number; by: string } | null;
};

type Vote = { list: number; timeUs: number; age: number };
/** The state that results from applying all of a user's device lists. */
export type DeviceListState = { keys: ReadonlyMap<string, DeviceRecord>; votes: readonly Vote[]; timeUs: number };
/** A proposed next list, whose signatures and reference to the current list have been verified. */
export type Step = { list: DeviceList; signer: string; second: string | null; timeUs: number };

export const awake = (key: Uint8Array): Uint8Array | null => (areEqual(key, NO_KEY) ? null : key);
export const keysOf = ({ devices, codes }: DeviceList): string[] => [...devices, ...codes].map(({ key }) => key);
export const listedIn = ({ keys }: DeviceListState): DeviceRecord[] =>
  [...keys.values()].filter(({ revocation }) => revocation === null);

export function initialState(key: string): DeviceListState {
  const known = { key, isCode: false, label: '', encryptionKey: null, version: 0 };
  const history = { age: 0, sinceUs: 0, addedByKey: key, votesAtOnce: false, revocation: null };
  return { keys: new Map([[key, { ...known, ...history }]]), votes: [], timeUs: 0 };
}

export function wasListedLongEnough({ votesAtOnce, revocation, sinceUs }: DeviceRecord, nowUs: number): boolean {
  return votesAtOnce || (revocation?.timeUs ?? nowUs) - sinceUs >= OVERRIDE_AFTER_US;
}

/**
 * Returns true if the key is listed, or if an override by keys of this `age` can undo its
 * revocation.
 */
function isUndone({ votes }: DeviceListState, { revocation }: DeviceRecord, age: number, nowUs: number): boolean {
  return (
    revocation === null ||
    (nowUs - revocation.timeUs < OVERRIDE_KEPT_US && votes.every((vote) => vote.list < revocation.list || age < vote.age))
  );
}

/**
 * Returns true if the key can sign a successful override: alone if it is a recovery code, and
 * otherwise together with an older device.
 */
export function canOverride(state: DeviceListState, known: DeviceRecord, nowUs: number): boolean {
  return wasListedLongEnough(known, nowUs) && isUndone(state, known, known.age, nowUs);
}

function isWellFormed({ keys }: DeviceListState, list: DeviceList): boolean {
  const rises = (part: readonly Listed[]) => part.every(({ key }, at) => key > (part[at - 1]?.key ?? ''));
  const isAsKnown = (isCode: boolean) => (one: Listed) =>
    !keys.has(one.key) || (keys.get(one.key)?.isCode === isCode && awake(one.encryptionKey) === null);
  const { devices, codes } = list;
  const isEachOnce = new Set(keysOf(list)).size === devices.length + codes.length;
  return (
    devices.length > 0 &&
    isEachOnce &&
    [devices, codes].every(rises) &&
    devices.every(isAsKnown(false)) &&
    codes.every(isAsKnown(true))
  );
}

/**
 * Returns true if one signature is enough for this list: the signer is listed, and the list changes
 * the set of keys without restoring a revoked one.
 */
function isEnough(state: DeviceListState, signer: DeviceRecord, list: DeviceList): boolean {
  const named = keysOf(list);
  const listed = listedIn(state);
  const restoresRevoked = named.some((key) => (state.keys.get(key)?.revocation ?? null) !== null);
  const isSame = named.length === listed.length && listed.every(({ key }) => named.includes(key));
  return signer.revocation === null && !restoresRevoked && !isSame;
}

/**
 * Validates a list. Returns the age of its signers if it is a recovery override, `null` if it is an
 * ordinary change, or `'refused'`.
 */
function checkStep(state: DeviceListState, { list, signer, second, timeUs }: Step): number | null | 'refused' {
  const { keys } = state;
  const one = keys.get(signer);
  const other = second === null ? null : keys.get(second);
  if (one === undefined || other === undefined || !isWellFormed(state, list)) {
    return 'refused';
  }
  const isBallotOf = (device: DeviceRecord) =>
    !device.isCode &&
    wasListedLongEnough(device, timeUs) &&
    keysOf(list).every((key) => keys.has(key)) &&
    !isEnough(state, device, list);
  if (other !== null && (other === one || !isBallotOf(one) || !isBallotOf(other))) {
    return 'refused';
  }
  if (other === null && !(one.isCode && wasListedLongEnough(one, timeUs))) {
    return isEnough(state, one, list) ? null : 'refused';
  }
  const age = Math.max(one.age, other?.age ?? 0);
  const concerned = [...keysOf(list).flatMap((key) => keys.get(key) ?? []), one, other ?? one];
  return concerned.every((known) => isUndone(state, known, age, timeUs)) ? age : 'refused';
}

/**
 * K2: returns the state after applying this list, or `null` if honest replicas would have rejected
 * it.
 */
export function after(state: DeviceListState, step: Step): DeviceListState | null {
  const { list, signer } = step;
  const timeUs = Math.max(step.timeUs, state.timeUs);
  const age = checkStep(state, { ...step, timeUs });
  if (age === 'refused') {
    return null;
  }
  const keys = new Map(state.keys);
  const listed = listedIn(state);
  const isOnlyDevice =
    listed.every(({ key, isCode }) => isCode || key === signer) && listed.some(({ key, isCode }) => !isCode && key === signer);
  for (const known of listed) {
    keys.set(known.key, { ...known, revocation: { list: list.number, timeUs, by: signer } });
  }
  for (const one of [...list.devices, ...list.codes]) {
    const isCode = list.codes.includes(one);
    const history = { age: list.number, sinceUs: timeUs, addedByKey: signer, votesAtOnce: isCode && isOnlyDevice };
    const known = keys.get(one.key) ?? { ...one, ...history, isCode, encryptionKey: awake(one.encryptionKey), version: 0 };
    keys.set(one.key, { ...known, label: known.label || one.label, revocation: null });
  }
  const votes = state.votes.filter((vote) => timeUs - vote.timeUs < OVERRIDE_KEPT_US);
  return { keys, votes: age === null ? votes : [...votes, { list: list.number, timeUs, age }], timeUs };
}
