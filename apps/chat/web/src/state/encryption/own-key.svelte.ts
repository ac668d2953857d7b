/** K11: publishes this device's encryption key on the first visit, and replaces it every week. */

import { areEqual, toHex } from 'outvote-client/encoding';
import { saveSetting, readSetting } from '../../lib/storage/settings.ts';
import { loadSuite } from '../../lib/encryption/hpke.ts';
import type { EncryptedRoom } from '../../lib/encryption/room.ts';
import { dropSecretsBefore, type Secret, secretAfter, secretsOf, WEEK_MS } from '../../lib/encryption/secrets.ts';
import type { Chat } from '../chat.svelte.ts';

/**
 * The interval after which the key's age is checked again, because a tab may stay open for weeks.
 */
const POLL_MS = 3_600_000;
const MAX_FORMER = 60;

/**
 * Set if this device's key has changed an encryption key or the device list without this browser's
 * knowledge. The user is first `asked` about it, and then warned that the device was `copied`.
 */
type KeyWarning = 'asked' | 'copied' | null;

/** The highest version of the encryption key that this browser has submitted to a cluster. */
type Submitted = { version: number; key: string; cluster: string };

export class DeviceEncryptionKey {
  keyWarning = $state<KeyWarning>(null);
  readonly #chat: Chat;
  readonly #place: string;
  #published: { atMs: number; done: Promise<void> } | null = null;

  constructor(chat: Chat) {
    this.#chat = chat;
    this.#place = `outvote.doubt.${toHex(chat.committee.cluster)}.${chat.device}`;
    this.keyWarning = readSetting(this.#place) as KeyWarning;
  }

  answer(keyWarning: KeyWarning): void {
    this.keyWarning = keyWarning;
    saveSetting(this.#place, keyWarning);
  }

  /** Warns once about a room key that a copy of this device has made, and can therefore read. */
  checkRotations({ name, checked }: EncryptedRoom): void {
    const { marks } = this.#chat.encryption;
    const reported = checked.rotations.findLast(({ isByCopy }) => isByCopy)?.id;
    if (reported !== undefined && reported !== marks.of(name)?.reported) {
      this.answer(this.keyWarning ?? 'asked');
      marks.set(name, { reported });
    }
  }

  /**
   * Ensures that the chat has a current encryption key whose secret this device holds. Also
   * resolves if the rate limit prevents a new key.
   */
  publish(): Promise<void> {
    if (this.#published === null || Math.abs(Date.now() - this.#published.atMs) > POLL_MS) {
      const done = this.#publish();
      this.#published = { atMs: Date.now(), done };
      done.catch(() => (this.#published = null));
    }
    return this.#published.done;
  }

  async #publish(): Promise<void> {
    const { lists, me, device, key } = this.#chat;
    const [{ ever }] = await Promise.all([lists.fresh(me), loadSuite()]);
    const { encryptionKey = null, version = 0 } = ever.get(device) ?? {};
    const secrets = await secretsOf(key.publicKey);
    const newest = secrets.at(-1);
    const published = secrets.find((one) => encryptionKey !== null && areEqual(one.publicKey, encryptionKey));
    const isUnknown = encryptionKey !== null && published === undefined;
    // A copy of this device can put the device's own key back, but not the key's version. A tab
    // with an older web app keeps no record, so one step to a new key of this browser is allowed.
    const place = `outvote.key-version.${device}`;
    const submitted = readSetting(place) as Submitted | null;
    const isByOlderTab = published !== undefined && published === newest && toHex(published.publicKey) !== submitted?.key;
    const isAhead = submitted !== null && version > submitted.version + Number(isByOlderTab);
    // A former key is no cause for alarm: another tab may have just replaced it, or the chat may
    // have continued from an earlier snapshot.
    if (isAhead || (isUnknown && !this.#former.includes(toHex(encryptionKey)))) {
      this.answer('asked');
    }
    // An unknown key forces a new one, because a copy of this device would have all existing
    // secrets.
    const isKept = newest !== undefined && !isUnknown && !isAhead && Math.abs(Date.now() - newest.madeMs) < WEEK_MS;
    const own = isKept ? newest : await secretAfter(key.publicKey, newest);
    // After a move, a copy could secretly use the versions that an older snapshot lacks.
    const latest = readSetting(place) as Submitted | null;
    const cluster = toHex(this.#chat.committee.cluster);
    const highest = Math.max(version + Number(own !== published), latest?.cluster === cluster ? latest.version : 0);
    saveSetting(place, { version: highest, key: toHex(own.publicKey), cluster } satisfies Submitted);
    if (own !== published) {
      const end = await this.#chat.order({ kind: 'set-encryption-key', key: own.publicKey, version: version + 1 });
      // If the daily limit on key changes is reached, keep using the old key.
      if (end.kind !== 'agreed' && (end.kind !== 'rejected' || end.code !== 'too-many')) {
        throw new Error('this device’s encryption key is not ready yet. Try again');
      } else if (end.kind !== 'agreed') {
        return;
      }
    }
    if (secrets.some((one) => one !== own)) {
      void this.#dropOlder(own).catch(() => undefined);
    }
  }

  /** The public keys of the secrets that this browser has deleted. */
  get #former(): string[] {
    return (readSetting(`outvote.former-keys.${this.#chat.device}`) as string[] | null) ?? [];
  }

  /**
   * Deletes the secrets older than `own`, once all room keys encrypted for them have been
   * decrypted. No new room keys are encrypted for them.
   */
  async #dropOlder(own: Secret): Promise<void> {
    const { rooms, isWhole } = await this.#chat.encryption.follow();
    if (isWhole && rooms.every(({ number, seal, isHalted }) => isHalted || number === seal?.number)) {
      const all = (await secretsOf(this.#chat.key.publicKey)).map(({ publicKey }) => toHex(publicKey));
      saveSetting(`outvote.former-keys.${this.#chat.device}`, [...new Set([...this.#former, ...all])].slice(-MAX_FORMER));
      await dropSecretsBefore(this.#chat.key.publicKey, own.publicKey);
    }
  }
}
