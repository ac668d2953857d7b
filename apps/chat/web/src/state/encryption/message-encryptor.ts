/**
 * Encrypts outgoing messages and rotates room keys. No other module does either. It is loaded on
 * demand.
 */

import { RejectedError, UnsendableError } from 'outvote-client/core';
import { areEqual, bytesOf, concat, toHex } from 'outvote-client/encoding';
import { digest } from 'outvote-client/verify';
import { TITLE } from '../../lib/chat/content.ts';
import type { Written } from '../../lib/chat/operations.ts';
import { isAccessLost } from '../../lib/chat/source.ts';
import type { EncryptionState } from '../../lib/encryption/responses.ts';
import { rosterDigest, rotationBytes, rotationId } from '../../lib/encryption/digests.ts';
import { random } from '../../lib/encryption/hpke.ts';
import { MAX_CONTENT_BYTES, readEncrypted, seal } from '../../lib/encryption/message.ts';
import { TITLE_WITHIN } from '../../lib/encryption/room-decryptor.ts';
import { commitmentOf, wrapForAll } from '../../lib/encryption/room-keys.ts';
import { VerificationError, newestId } from '../../lib/encryption/roster.ts';
import { WEEK_MS } from '../../lib/encryption/secrets.ts';
import { encodeTitle, type Title } from '../../lib/encryption/title.ts';
import { readPoll, votedPoll } from '../../lib/polls/format.ts';
import type { Chat } from '../chat.svelte.ts';
import { freshness, type Encryptor } from '../encrypted-send-queue.ts';
import type { OutgoingRequest } from '../outgoing-request.ts';
import { StaleDataError, type EncryptedRoom } from '../../lib/encryption/room.ts';
import { clusterBefore } from '../../lib/committee/handover.ts';
import type { Recipients } from './removals.ts';

/** The maximum number of immediate attempts when concurrent changes by others get in first. */
const MAX_TRIES = 6;
/**
 * How long a key's creator has to repeat the title under the new key. After that, any member who
 * writes does so.
 */
const TITLE_US = 10_000_000;
/** Members wait up to this long per member before they correct a title, so that only one does. */
const CORRECTION_MS = 500;
/** K4: a key is replaced this long before it is a week old, so that few nights need an old one. */
const EARLY_MS = 24 * 3_600_000;
/** How often a message that waits for a new key checks whether the quorum is missing. */
const QUORUM_POLL_MS = 250;
const ASLEEP = new Uint8Array(32);
const HALTED = 'the machines are lying about who is in this room';

const pollOf = ({ notify, content }: Written) => votedPoll({ notify, content: toHex(content) });

const encryptors = new WeakMap<Chat, MessageEncryptor>();

/** Returns the chat's only encryptor. */
export function encryptorOf(chat: Chat): MessageEncryptor {
  const encryptor = encryptors.get(chat) ?? new MessageEncryptor(chat);
  encryptors.set(chat, encryptor);
  return encryptor;
}

export class MessageEncryptor implements Pick<Encryptor, 'seal' | 'isCurrent'> {
  readonly #chat: Chat;
  /**
   * The IDs of the room keys that this tab created. They are exempt from the replicas' deadline, in
   * case the local clock is wrong.
   */
  readonly #made = new Set<string>();
  /** The IDs of the room keys under which this tab has sent the title. */
  readonly #titled = new Set<string>();
  /** The IDs of the room keys whose wrong title this tab is about to correct. */
  readonly #correcting = new Set<string>();
  /** The rooms whose old key this tab is replacing. */
  readonly #renewals = new Map<string, Promise<void>>();

  constructor(chat: Chat) {
    this.#chat = chat;
  }

  async seal(written: Written): Promise<{ content: Uint8Array; isFresh: () => boolean }> {
    const { room: name, content } = written;
    const room = this.#chat.encryption.room(name);
    return this.trying(async () => {
      const isFresh = freshness();
      const status = await this.refresh(room);
      if (status === null && !this.#chat.encryption.mustBeEncrypted(name)) {
        return { content, isFresh };
      } else if (content.length > MAX_CONTENT_BYTES) {
        throw new UnsendableError('the message is too long');
      }
      const poll = pollOf(written);
      if (poll !== null) {
        return { content: await this.#sealVote(room, poll, content), isFresh };
      }
      const key = status === null || this.isOutdated(room, status) ? undefined : room.keys.get(status.id);
      if (status === null || key === undefined) {
        await this.rotate(room);
        throw new StaleDataError('the room’s encryption key has just changed. Try again');
      }
      if (this.isOld(room, status, EARLY_MS) && !this.#chat.unconfirmed.lacksQuorum) {
        await this.#renew(room);
        throw new StaleDataError('the room’s encryption key has just changed. Try again');
      }
      await this.#resendTitle(room, status, content);
      if (!isFresh()) {
        throw new StaleDataError('the machines are responding too slowly');
      }
      return { content: await seal(key, bytesOf(status.id), this.#chat.key, content, random(32)), isFresh };
    });
  }

  /** G77: a vote has its poll's key, however old, so that all readers of the poll can count it. */
  async #sealVote(room: EncryptedRoom, poll: number, content: Uint8Array): Promise<Uint8Array> {
    const { source, key: signer } = this.#chat;
    const page = await source.storedEntries(room.name, { after: poll - 1, limit: 1 });
    const { entries } = await source.opener.open(room.name, page);
    const id = readEncrypted(bytesOf(page.entries[0]?.content ?? ''))?.id;
    const key = id && room.keys.get(toHex(id));
    // Only a genuine poll may choose the key.
    if (id === undefined || key === undefined || entries[0]?.index !== poll || readPoll(entries[0]) === null) {
      throw new UnsendableError('this poll was deleted, or is older than the room’s encryption');
    }
    return seal(key, id, signer, content, random(32));
  }

  /** G93: encrypts with the room key that has this ID, however old. Returns `null` without it. */
  async sealWithKey(room: string, id: Uint8Array, content: Uint8Array): Promise<Uint8Array | null> {
    const key = this.#chat.encryption.room(room).keys.get(toHex(id));
    return key === undefined ? null : seal(key, id, this.#chat.key, content, random(32));
  }

  async isCurrent(written: Written): Promise<boolean> {
    const { room: name, content } = written;
    const room = this.#chat.encryption.room(name);
    try {
      const status = await this.refresh(room);
      const line = readEncrypted(content);
      return status === null
        ? line === null && !this.#chat.encryption.mustBeEncrypted(name)
        : line !== null && (pollOf(written) !== null || (toHex(line.id) === status.id && !this.isOutdated(room, status)));
    } catch (error) {
      if (error instanceof RejectedError || error instanceof VerificationError) {
        return false;
      }
      throw error;
    }
  }

  /**
   * Runs `work`, and retries it while it throws `StaleDataError`. Lies and rejections are
   * permanent, so they become `UnsendableError`.
   */
  async trying<T>(work: () => Promise<T>): Promise<T> {
    for (let tries = 1; ; tries += 1) {
      try {
        return await work();
      } catch (error) {
        if (error instanceof VerificationError || error instanceof RejectedError) {
          throw new UnsendableError(
            error instanceof VerificationError ? HALTED : isAccessLost(error) ? 'you are no longer in this room' : error.message,
          );
        } else if (!(error instanceof StaleDataError) || tries === MAX_TRIES) {
          throw error;
        }
      }
    }
  }

  /** K4: fetches the room's current encryption state, and throws unless it is safe to write. */
  async refresh(room: EncryptedRoom): Promise<EncryptionState | null> {
    const { devices } = this.#chat;
    const pins = devices.addedMs === null || room.name === this.#chat.encryption.notebook ? null : await devices.loadPins();
    await pins?.prepare(room.name);
    const status = await room.refresh();
    if (room.isHalted) {
      throw new VerificationError(HALTED);
    }
    if (status === null && room.number > 0) {
      // Replicas omit rooms of which the user is not a member. This query throws with the reason.
      await this.#chat.source.room(room.name, 0);
    }
    if ((status?.number ?? 0) !== room.number) {
      throw new StaleDataError('the machines sent outdated data. Try again');
    }
    pins?.require(room);
    await room.checkOrigin();
    await this.#chat.encryption.devices.recall(room.checked.seats);
    const isExposed = await checkRemovals(this.#chat, room, () => (status?.isOutdated ? room.next() : room.checked));
    return status && isExposed ? { ...status, isOutdated: true } : status;
  }

  /** Returns true if the key must not be used, with or without a quorum. */
  isOutdated(room: EncryptedRoom, status: EncryptionState): boolean {
    const { encryption } = this.#chat;
    return status.isOutdated || room.checked.seats.some((entry) => encryption.devices.hasLostOne(entry));
  }

  /** Returns true if the key is a week old, or will be in `earlyMs`. */
  isOld(room: EncryptedRoom, { id, untilUs }: EncryptionState, earlyMs: number): boolean {
    // The replicas' `untilUs` can end a key's life early, but it cannot prolong it.
    const seen = this.#chat.encryption.marks.of(room.name)?.seen;
    const ageMs = seen?.id === id ? Math.abs(Date.now() - seen.atMs) : 0;
    return ageMs + earlyMs >= WEEK_MS || ((Date.now() + earlyMs) * 1_000 >= untilUs && !this.#made.has(id));
  }

  /**
   * Replaces an old key, but stops waiting once the quorum is missing. G50: the messages that use
   * the old key meanwhile are accepted after the rotation, too.
   */
  async #renew(room: EncryptedRoom): Promise<void> {
    const { unconfirmed } = this.#chat;
    const renewal = this.#renewals.get(room.name) ?? this.rotate(room).finally(() => this.#renewals.delete(room.name));
    this.#renewals.set(room.name, renewal);
    do {
      await Promise.race([renewal, new Promise((resolve) => setTimeout(resolve, QUORUM_POLL_MS))]);
    } while (this.#renewals.has(room.name) && !unconfirmed.lacksQuorum);
  }

  /**
   * Creates and publishes the room's next key. Throws `StaleDataError` if another change got in
   * first.
   */
  async rotate(room: EncryptedRoom): Promise<void> {
    const { device, key: signer, encryption, sender } = this.#chat;
    await encryption.ownKey.publish();
    const next = await room.next();
    const { before, seats: entries, links, readers } = next;
    await encryption.devices.checkReaders(entries, readers);
    await checkRemovals(this.#chat, room, () => next);
    const key = random(32);
    const roster = rosterDigest(entries, links);
    const header = { device, room: room.name, previous: newestId(before), roster, commitment: toHex(commitmentOf(key)) };
    const id = rotationId(header);
    const awake = readers.filter((reader) => !areEqual(reader, ASLEEP));
    const wrapped = concat(...(await wrapForAll(awake, bytesOf(id), key)));
    const signature = await signer.sign(rotationBytes(id, header.commitment));
    await room.keyring.recordSubmitted(id);
    const end = await sender.send({ kind: 'rotate-key', ...header, readers: digest(...readers), signature, wrapped }).end;
    if (end.kind === 'rejected' && !['roster-changed', 'nonce-reused'].includes(end.code)) {
      throw new RejectedError({
        code: end.code,
        message: end.code === 'muted' ? 'a moderator has muted or banned you in this room' : end.reason,
      });
    } else if (end.kind !== 'agreed') {
      // K5: the new key is discarded, and nothing has been encrypted with it.
      throw new StaleDataError('somebody else changed the room at the same time. Try again');
    }
    this.#made.add(id);
    await room.refresh();
    await room.keepOwn({ number: before.rotations.length + 1, key });
  }

  sendTitle(room: EncryptedRoom, title: Title, isRenaming = false): OutgoingRequest {
    this.#titled.add(newestId(room.checked));
    return this.#chat.sender.send({ kind: 'post-content', room: room.name, notify: [], content: encodeTitle(title, isRenaming) });
  }

  /** Repeats the room's title for the members who have only an older one under the newest key. */
  async correctTitle(room: EncryptedRoom): Promise<void> {
    const { encryption, rooms } = this.#chat;
    const id = newestId(room.checked);
    if (this.#correcting.has(id)) {
      return;
    }
    this.#correcting.add(id);
    try {
      const spreadMs = Math.min(TITLE_US / 1_000, CORRECTION_MS * (room.checked.seats.length - 2));
      await new Promise((resolve) => setTimeout(resolve, Math.random() * spreadMs));
      const title = await encryption.currentTitle(room);
      const following = (rooms.info(room.name)?.nextIndex ?? 0) - (room.checked.rotations.at(-1)?.index ?? 0);
      if (title === undefined || !room.hasStaleTitle || id !== newestId(room.checked)) {
        return;
      } else if (following >= TITLE_WITHIN / 2) {
        // Readers look for a title only shortly after a rotation.
        await this.refresh(room);
        await this.rotate(room);
      }
      if (!this.#titled.has(newestId(room.checked))) {
        this.sendTitle(room, title);
      }
    } catch (error) {
      if (!(error instanceof RejectedError)) {
        this.#correcting.delete(id);
      }
    }
  }

  /**
   * Queues the room's title ahead of this message if it has not been sent under the current key,
   * because new members cannot read older messages.
   */
  async #resendTitle(room: EncryptedRoom, { id, number }: EncryptionState, content: Uint8Array): Promise<void> {
    const title = this.#chat.encryption.marks.of(room.name)?.title;
    const isLate = Date.now() * 1_000 > (room.checked.rotations.at(-1)?.timeUs ?? 0) + TITLE_US;
    const isDue = this.#made.has(id) || isLate || room.hasStaleTitle;
    if (content[0] === TITLE) {
      this.#titled.add(id);
    } else if (title !== undefined && title.rotation < number && isDue && !this.#titled.has(id)) {
      const current = await this.#chat.encryption.currentTitle(room);
      if (current !== undefined && current.rotation < number && !this.#titled.has(id)) {
        await this.sendTitle(room, current).kept;
      }
    }
  }
}

/** Only a chat that has moved needs this check, so it is loaded on demand. */
async function checkRemovals(chat: Chat, room: EncryptedRoom, recipients: Recipients): Promise<boolean> {
  const hasMoved = clusterBefore(toHex(chat.committee.cluster)) !== null;
  return hasMoved && (await import('./removals.ts')).checkRemovals(chat, room, recipients);
}
