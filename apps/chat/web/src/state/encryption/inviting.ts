/**
 * Creates and renames encrypted rooms, and admits members. Each action returns an error message, or
 * `''` on success.
 */

import { skeletonOf, splitNameAndTag } from '../../lib/text/lookalike-names.ts';
import { RejectedError } from 'outvote-client/core';
import { bytesOf, toHex, utf8 } from 'outvote-client/encoding';
import type { Operation } from '../../lib/chat/operations.ts';
import { isDirect, type Appearance } from '../../lib/chat/rooms.ts';
import { MAX_ROOMS } from '../../lib/chat/source.ts';
import { plainTitle } from '../../lib/chat/titles.ts';
import type { RosterEntry } from '../../lib/encryption/responses.ts';
import { random } from '../../lib/encryption/hpke.ts';
import { MAX_TITLE_BYTES, MAX_TITLE_NUMBER } from '../../lib/encryption/title.ts';
import { sentence } from '../../lib/text/english.ts';
import { submitOperation, failureMessage } from '../actions.ts';
import type { Chat } from '../chat.svelte.ts';
import { encryptorOf } from './message-encryptor.ts';
import type { OutgoingState } from '../outgoing-request.ts';
import { StaleDataError, type EncryptedRoom } from '../../lib/encryption/room.ts';

const NO_NAME = 'This name is too long or contains invisible characters. Choose another one.';
const reduced = (name: string) => skeletonOf(name).replace(/[\s_-]/gu, '');

/** G94: returns what is wrong with a new title of an encrypted room, or `''`. */
function titleError({ rooms }: Chat, title: string): string {
  const isInvisible = title !== '' && skeletonOf(title).trim() === '';
  if (isInvisible || utf8(title).length > MAX_TITLE_BYTES || /\p{Cc}/u.test(title)) {
    return NO_NAME;
  }
  const other = rooms.list.find(({ name, access }) => access === 'public' && name !== title && reduced(name) === reduced(title));
  return other === undefined ? '' : `This name is easily confused with the public room ${other.name}. Choose another one.`;
}

async function attempt(chat: Chat, work: () => Promise<string>): Promise<string> {
  const errorText = await encryptorOf(chat)
    .trying(work)
    .catch((error: unknown) => sentence(error instanceof Error ? error.message : String(error)));
  void chat.rooms.refresh();
  return errorText;
}

/**
 * Creates an encrypted room and returns its name. The name is random, so that the log reveals
 * nothing about the room.
 */
export async function createEncryptedRoom(chat: Chat, appearance: Appearance): Promise<{ room: string; errorText: string }> {
  const errorText = titleError(chat, appearance.title);
  return errorText === '' ? createWithAnyTitle(chat, appearance) : { room: '', errorText };
}

async function createWithAnyTitle(chat: Chat, appearance: Appearance): Promise<{ room: string; errorText: string }> {
  const { marks } = chat.encryption;
  const sealing = encryptorOf(chat);
  const room = toHex(random(16));
  marks.set(room, { origin: 'own', title: { ...appearance, number: 1, index: -1, rotation: 0 } });
  const errorText = await submitOperation(chat, { kind: 'create-room', room, access: 'invite-only' });
  // Sending the title as the first message also creates the room's first key.
  return {
    room,
    errorText: errorText || failureMessage(await sealing.sendTitle(chat.encryption.room(room), { ...appearance, number: 1 }).end),
  };
}

/**
 * Sets a room's title, and turns on encryption if necessary. The key is rotated first, because
 * readers look for the title directly after a rotation.
 */
export function nameEncryptedRoom(chat: Chat, name: string, appearance?: Appearance): Promise<string> {
  const { encryption, rooms } = chat;
  const room = encryption.room(name);
  return attempt(chat, async () => {
    // A room that only gets another symbol or colour keeps its title.
    const isRenamed = appearance !== undefined && appearance.title !== rooms.appearances.of(name)?.title;
    const refusal = isRenamed ? titleError(chat, appearance.title) : '';
    if (refusal !== '') {
      return refusal;
    }
    await encryptorOf(chat).refresh(room);
    await encryptorOf(chat).rotate(room);
    const number = Math.min((encryption.marks.of(name)?.title?.number ?? 0) + 1, MAX_TITLE_NUMBER);
    const title = appearance ?? rooms.appearances.of(name) ?? { title: plainTitle(name), sign: '', hue: null };
    return failureMessage(await encryptorOf(chat).sendTitle(room, { ...title, number }, appearance !== undefined).end);
  });
}

/**
 * S3: submits an invitation, which must refer to the newest key rotation. Throws `StaleDataError`
 * if there is a newer one by now.
 */
async function signed(chat: Chat, room: EncryptedRoom, operation: Operation): Promise<OutgoingState> {
  const end = await chat.order(operation);
  if (end.kind === 'rejected' && end.code === 'key-outdated') {
    await encryptorOf(chat).rotate(room);
  }
  if (end.kind === 'rejected' && ['key-outdated', 'roster-changed', 'text-not-sealed'].includes(end.code)) {
    throw new StaleDataError('somebody else changed the room at the same time. Try again');
  }
  return end;
}

/**
 * Returns the ID of the newest key rotation, or `null` if the room is not encrypted and does not
 * have to be.
 */
async function newest(chat: Chat, room: EncryptedRoom): Promise<string | null> {
  const { encryption } = chat;
  const status = encryption.mayBeEncrypted(room.name) ? await encryptorOf(chat).refresh(room) : null;
  if (status === null && encryption.mustBeEncrypted(room.name)) {
    await encryptorOf(chat).rotate(room);
    throw new StaleDataError('the room’s encryption key has just changed. Try again');
  }
  return status?.id ?? null;
}

export type LinkTerms = { key: Uint8Array; uses: number; untilUs: number; label: string; hasHistory: boolean };

export function createLink(chat: Chat, name: string, { hasHistory, ...terms }: LinkTerms): Promise<string> {
  const room = chat.encryption.room(name);
  return attempt(chat, async () => {
    const previous = await newest(chat, room);
    const link = { kind: 'create-ticket', room: name, ...terms } as const;
    return previous === null
      ? submitOperation(chat, link)
      : failureMessage(await signed(chat, room, { ...link, label: '', previous, firstKey: hasHistory ? room.firstKey : 0 }));
  });
}

/** Returns the unique names of the users whose unique name or display name looks like this one. */
async function namesLike({ people, source, me }: Chat, typed: string): Promise<string[]> {
  const skeleton = skeletonOf(typed);
  const fitting = [...(await source.directory('', MAX_ROOMS).catch(() => [])), ...people.all].filter(
    ({ key, name }) => key !== me && [name, people.displayNameOf(key)].some((one) => skeletonOf(one) === skeleton),
  );
  return [...new Set(fitting.map(({ name }) => name))];
}

/**
 * Returns the person whom a typed name means, or a sentence that explains why there is none.
 * Verified names come first (K13). Any other name is pinned, so that the roster must agree with it.
 */
export async function findInvitee(chat: Chat, typed: string): Promise<{ key: string; name: string } | string> {
  const { people } = chat;
  // In "Tom Miller (@tom)" only the unique name counts. A name of that form is shown with a tag.
  const paired = /^[^@]*\(@(.+)\)$/.exec(typed)?.[1];
  const { name: wanted, tag } = splitNameAndTag(paired ?? typed);
  if (/^[0-9a-f]{64}$/.test(wanted)) {
    return { key: wanted, name: people.shown(wanted) || wanted };
  }
  // "klaus" means the verified Klaus, even if the replicas offer a "klaus". A tag overrides that.
  const verified = tag === '' ? people.verifiedLike(wanted) : [];
  const isExact = verified.length > 0 ? verified.includes(wanted) : (await people.keyOf(wanted))?.startsWith(tag) === true;
  const names = isExact ? [wanted] : verified.length > 0 ? verified : await namesLike(chat, wanted);
  const [name = wanted] = names;
  const key = names.length === 1 ? await people.keyOf(name) : null;
  if (key === null || !key.startsWith(tag)) {
    return names.length > 1
      ? `Do you mean ${names.join(' or ')}?`
      : `Nobody here is called “${typed}”. Send them an invitation link instead.`;
  }
  const unverifiedKey = isExact ? null : await people.keyOf(wanted);
  if (unverifiedKey !== null && unverifiedKey !== key) {
    people.noteName(unverifiedKey, wanted);
    return `Do you mean “${people.uniqueName(key)}”, whom you know, or “${people.uniqueName(unverifiedKey)}”? Type one of these names.`;
  }
  // Rosters have the name as it was registered, which may be another Unicode form of the typed one.
  const registered = people.verifiedName(key) ?? (await chat.source.nameOf(key));
  if (registered?.normalize() !== name.normalize()) {
    return `The machines did not confirm who “${typed}” is. Try again, or send them an invitation link.`;
  }
  people.verify(key, registered);
  return { key, name };
}

/** Admits people by their keys. With `hasHistory` even existing members get all room keys. */
export async function admitMember(chat: Chat, name: string, people: readonly string[], hasHistory: boolean): Promise<string> {
  const { devices } = chat.encryption;
  const sealing = encryptorOf(chat);
  const sharing = await chat.encryption.loadSharing();
  const room = chat.encryption.room(name);
  for (const person of people) {
    const errorText = await attempt(chat, async () => {
      const previous = await newest(chat, room);
      if (previous === null) {
        return submitOperation(chat, { kind: 'invite', room: name, member: bytesOf(person) });
      }
      const list = await devices.newest(person);
      const firstKey = hasHistory ? room.firstKey : 0;
      return failureMessage(await signed(chat, room, { kind: 'admit', room: name, previous, person, list, firstKey }));
    });
    if (errorText !== '') {
      return errorText;
    }
  }
  // Members can request the keys that their roster entry covers, so only older ones must arrive.
  const needsOlder = ({ person, firstKey }: RosterEntry) =>
    hasHistory && people.includes(person) && room.held(1, firstKey - 1).length > 0;
  const errorText = await attempt(chat, async () => {
    if (room.number > 0 && (await sealing.refresh(room))?.isOutdated) {
      const title = await chat.encryption.currentTitle(room);
      await (title === undefined ? sealing.rotate(room) : sealing.sendTitle(room, title).end);
    }
    const entries = hasHistory && room.number > 0 ? (await room.next()).seats : [];
    for (const entry of entries.filter(({ person }) => people.includes(person))) {
      if ((await sharing.give(room, entry, entry.keys)) === 0 && needsOlder(entry)) {
        return `The earlier messages were not shared. Ask ${entry.name} to open the chat, then try again.`;
      }
    }
    return '';
  });
  return room.checked.seats.some(needsOlder) ? errorText : '';
}

/** K1: opens a new room with the remaining verified members, except `without`. */
export async function continueInNewRoom(chat: Chat, name: string, without = ''): Promise<string> {
  const { encryption, rooms, source, me } = chat;
  if (chat.devices.addedMs !== null && !(await chat.devices.loadPins()).isConfirmed(name)) {
    return 'This device cannot tell who really belongs to this room. Do this on your other device, or ask another member.';
  }
  const here = await source.people(name).catch((error: unknown) => (error instanceof RejectedError ? [] : null));
  if (here === null) {
    return 'The machines are not responding. Try again.';
  }
  const { seats: entries } = encryption.room(name).checked;
  const others = entries.filter(
    ({ person }) =>
      person !== me && person !== without && here.some(({ key, bannedUntilUs }) => key === person && !bannedUntilUs),
  );
  const appearance = { sign: '', hue: null, ...rooms.appearances.of(name) };
  const { room, errorText } = await createWithAnyTitle(chat, {
    ...appearance,
    title: appearance.title || (isDirect(name) ? 'The two of us' : plainTitle(name)),
  });
  if (errorText !== '') {
    return errorText;
  }
  const { composer } = rooms.room(name);
  const unsent = chat.sender.waiting.filter((one) => one.room === name && one.isOver && one.decoded.kind === 'text');
  const texts = unsent.map(({ decoded }) => (decoded.kind === 'text' ? decoded.text : ''));
  rooms.room(room).composer.putBack([...texts, composer.draft].filter(Boolean).join('\n'));
  unsent.forEach((one) => chat.sender.dismiss(one));
  composer.sent();
  const people = others.map(({ person }) => person);
  const left = await admitMember(chat, room, people, false);
  // Replicas reject this unless the user owns the old room, which then stays open.
  await submitOperation(chat, { kind: 'replace-room', room: name, successor: room });
  await rooms.learn(room);
  chat.open(room);
  return left;
}
