/**
 * K1: verifies an encrypted room's roster, to which only existing members' signatures can add
 * people. This mirrors `sealed::Checked` and uses the same test vectors. A `VerifiedRoster` is
 * plain data, and no function here mutates it.
 */

import { bytesOf, Reader, toHex } from 'outvote-client/encoding';
import { isUsableKey, isValid } from 'outvote-client/verify';
import { isDirect, hasRandomName } from '../chat/rooms.ts';
import type { DeviceChain } from '../devices/lists.ts';
import { hasValidSignature } from '../devices/signed.ts';
import { yieldIfBusy } from '../browser/tasks.ts';
import type { Admission, Rotation, RosterEntry, Step } from './responses.ts';
import { directRoom, guestMark, NO_ID, rosterDigest, rotationBytes, rotationId } from './digests.ts';

/**
 * A response that no honest replica would give. The message is a machine-readable code, as in
 * `sealed::Lie`.
 */
export class VerificationError extends Error {}

/** A verified device list (K2): all of its keys, and the subset that are devices. */
export type List = { keys: readonly string[]; devices: readonly string[] };
/** Returns a user's device list by its number, and throws if that list is unknown. */
export type ListOf = (person: string, number: number) => Promise<List>;

type Link = { maker: string; firstKey: number; uses: number; guests: readonly string[] };
export type Accepted = Pick<Rotation, 'person' | 'commitment' | 'index' | 'timeUs'> & {
  id: string;
  /** K11: set if this device's key signed the rotation, but this browser did not submit it. */
  isByCopy?: true;
};
export type Roster = {
  /** The roster entries, sorted by user ID. Browsers have stored them under this name. */
  seats: readonly RosterEntry[];
  links: readonly string[];
  /** Every invitation link that was ever created for the room. */
  made: ReadonlyMap<string, Link>;
};
export type VerifiedRoster = Roster & {
  room: string;
  /** The verified key rotations. Rotation numbers start at 1. */
  rotations: readonly Accepted[];
  /**
   * Each user's membership history, as pairs of a rotation number and the device list used from
   * then on. A `null` list means that the user left.
   */
  sat: ReadonlyMap<string, readonly (readonly [number, number | null])[]>;
  /** The name of everybody who was ever on the roster. Older versions stored none. */
  names?: ReadonlyMap<string, string>;
};

type May = Map<string, { firstKey: number; list: number }>;
type AdmissionState = { may: May; open: Set<string>; made: Map<string, Link> };

const CREATE_TICKET = 9;
const REDEEM_TICKET = 10;
const ADMIT = 13;
const MAX_BYTES = 1 << 16;

export const unsealed = (room: string): VerifiedRoster => ({
  room,
  seats: [],
  links: [],
  made: new Map(),
  rotations: [],
  sat: new Map(),
  names: new Map(),
});
export const newestId = ({ rotations }: VerifiedRoster) => rotations.at(-1)?.id ?? NO_ID;

export function listOf(lists: DeviceChain, number: number): List | undefined {
  const keys = lists.at(number) && [...(lists.at(number) ?? [])].sort();
  return keys && { keys, devices: keys.filter((key) => lists.ever.get(key)?.isCode === false) };
}

function must(isSo: boolean, otherwise: string): asserts isSo {
  if (!isSo) {
    throw new VerificationError(otherwise);
  }
}

/** Decodes an operation that admits a person, creates an invitation link or redeems one. */
function readAdmission(payload: Uint8Array) {
  const reader = new Reader(payload);
  const key = () => toHex(reader.fixed(32));
  const text = () => reader.string(MAX_BYTES);
  const number = () => Number(reader.u64());
  try {
    const kind = reader.u8();
    if (kind === ADMIT) {
      return { kind: 'admit', room: text(), previous: key(), person: key(), list: reader.u32(), firstKey: number() } as const;
    } else if (kind === CREATE_TICKET) {
      const link = key();
      const target = reader.u8();
      return target === 0
        ? ({ kind: 'link', link, room: text(), previous: key(), firstKey: number(), uses: reader.u16() } as const)
        : null;
    }
    return kind === REDEEM_TICKET ? ({ kind: 'guest', name: text(), encryptionKey: key(), previous: key() } as const) : null;
  } catch {
    return null;
  }
}

async function admit(
  before: VerifiedRoster,
  { may, open, made }: AdmissionState,
  { signed, person, list }: Admission,
  lists: ListOf,
) {
  const parsed = readAdmission(signed.payload);
  must(parsed !== null && (await hasValidSignature(signed)), 'signature');
  const addJoiner = (user: string, firstKey: number, atLeast: number) =>
    may.set(user, { firstKey: firstKey || before.rotations.length + 1, list: Math.max(atLeast, may.get(user)?.list ?? 0) });
  if (parsed.kind === 'guest') {
    const link = made.get(signed.author);
    must(link !== undefined && open.has(signed.author), 'link');
    must(parsed.previous === guestMark(newestId(before), person, list), 'replayed');
    const guests = [...new Set([...link.guests, person])];
    must(guests.length <= link.uses, 'used-up');
    made.set(signed.author, { ...link, guests });
    addJoiner(person, link.firstKey, list);
    return;
  }
  const host = may.get(person);
  must(parsed.room === before.room && parsed.previous === newestId(before), 'replayed');
  must(host !== undefined, 'stranger');
  must(list >= host.list, 'old-list');
  must((await lists(person, list)).devices.includes(signed.author), 'device');
  must(parsed.firstKey === 0 || parsed.firstKey >= host.firstKey, 'history');
  if (parsed.kind === 'admit') {
    addJoiner(parsed.person, parsed.firstKey, parsed.list);
  } else {
    must(!made.has(parsed.link), 'link');
    made.set(parsed.link, { maker: person, firstKey: parsed.firstKey, uses: parsed.uses, guests: [] });
    open.add(parsed.link);
  }
}

/**
 * Verifies a roster change and returns the new roster. Throws a `VerificationError`, or any error
 * from `lists`.
 */
export async function nextRoster(before: VerifiedRoster, step: Step, lists: ListOf): Promise<Roster> {
  const { room } = before;
  const isFirst = before.rotations.length === 0;
  const may: May = new Map(before.seats.map((entry) => [entry.person, entry]));
  const admissions = { may, open: new Set(before.links), made: new Map(before.made) };
  // Request all device lists at once, so that they can be batched into one query.
  await Promise.all([...step.admissions, ...step.entries].map(({ person, list }) => lists(person, list)));
  for (const admission of step.admissions) {
    await admit(before, admissions, admission, lists);
    await yieldIfBusy();
  }
  const names = new Map(before.seats.map(({ person, name }) => [person, name]));
  const gone = new Set(step.gone);
  const entries = new Map(before.seats.filter(({ person }) => !gone.has(person)).map((entry) => [entry.person, entry]));
  for (const entry of step.entries) {
    const allowed = isFirst ? { firstKey: 1, list: 0 } : may.get(entry.person);
    must(allowed !== undefined, 'uninvited');
    must(entry.firstKey === allowed.firstKey, 'history');
    must(entry.list >= allowed.list, 'old-list');
    must((names.get(entry.person) ?? entry.name) === entry.name, 'name');
    must((await lists(entry.person, entry.list)).keys.join() === entry.keys.join(), 'keys');
    entries.set(entry.person, entry);
  }
  const people = [...entries.keys()].sort();
  const [one = '', other = one] = people;
  must(
    step.links.every((link) => admissions.open.has(link)),
    'link',
  );
  must(new Set([...entries.values()].map(({ name }) => name)).size === entries.size, 'name');
  must(!isDirect(room) || (people.length <= 2 && directRoom(one, other) === room), 'founders');
  must(!isFirst || !hasRandomName(room) || people.length === 1, 'founders');
  return { seats: people.flatMap((person) => entries.get(person) ?? []), links: step.links, made: admissions.made };
}

/**
 * Verifies a key rotation and returns the room's new state. Throws the same errors as `nextRoster`.
 */
export async function take(before: VerifiedRoster, rotation: Rotation, lists: ListOf): Promise<VerifiedRoster> {
  const { step, person, device, commitment, signature, index, timeUs } = rotation;
  const { room } = before;
  const roster = await nextRoster(before, step, lists);
  const entry = roster.seats.find((one) => one.person === person);
  must(entry !== undefined && (await lists(person, entry.list)).devices.includes(device), 'author');
  const id = rotationId({
    device,
    room,
    previous: newestId(before),
    roster: rosterDigest(roster.seats, roster.links),
    commitment,
  });
  const isSigned = isUsableKey(bytesOf(device)) && (await isValid(bytesOf(device), rotationBytes(id, commitment), signature));
  must(isSigned, 'signature');
  const rotations = [...before.rotations, { id, person, commitment, index, timeUs }];
  const sat = new Map(before.sat);
  const note = (user: string, list: number | null) => sat.set(user, [...(sat.get(user) ?? []), [rotations.length, list]]);
  step.gone.forEach((user) => note(user, null));
  step.entries.forEach((one) => note(one.person, one.list));
  const names = new Map([...(before.names ?? []), ...step.entries.map((one) => [one.person, one.name] as const)]);
  return { ...roster, room, rotations, sat, names };
}

/** Returns true if one of the two chains of rotations continues the other. */
export function agree({ rotations: one }: VerifiedRoster, { rotations: other }: VerifiedRoster): boolean {
  const last = Math.min(one.length, other.length) - 1;
  return one[last]?.id === other[last]?.id;
}

/**
 * Returns the number of a user's device list in that rotation, or `null` if the user was not on its
 * roster.
 */
export function listIn({ sat, rotations }: VerifiedRoster, number: number, person: string): number | null {
  const stay = number > rotations.length ? undefined : sat.get(person)?.findLast(([from]) => from <= number);
  return stay?.[1] ?? null;
}
