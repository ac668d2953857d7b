/** The one place where what is written is sealed, and where a room gets its next key. */

import { Refused } from '../../lib/asker.ts';
import { areEqual, bytesOf, concat, toHex } from '../../lib/bytes.ts';
import { TITLE } from '../../lib/chat/content.ts';
import type { Written } from '../../lib/chat/operations.ts';
import { isLostFor } from '../../lib/chat/source.ts';
import type { Seal } from '../../lib/sealed/answers.ts';
import { rosterDigest, rotationBytes, rotationId } from '../../lib/sealed/digests.ts';
import { random } from '../../lib/sealed/hpke.ts';
import { MOST_CONTENT_BYTES, readSealed, seal } from '../../lib/sealed/message.ts';
import { commitmentOf, wrapForAll } from '../../lib/sealed/room-keys.ts';
import { Lie, newestId } from '../../lib/sealed/roster.ts';
import { encodeTitle, type Title } from '../../lib/sealed/title.ts';
import { digest } from '../../lib/verify/digest.ts';
import type { Chat } from '../chat.svelte.ts';
import { freshness, type Sealer, Unsendable } from '../letters.ts';
import type { Sending } from '../sending.svelte.ts';
import { Behind, type SealedRoom } from './room.svelte.ts';

/** So often in a row others may be faster, before there is a pause. */
const MOST_TRIES = 6;
/** Who made a key has so long to say the title under it. Then any writer does. */
const TITLE_US = 10_000_000;
const ASLEEP = new Uint8Array(32);
const HALTED = 'the machines are lying about who is in this room';

export class Sealing implements Sealer {
  readonly #chat: Chat;
  /** The ids of keys that this tab has made. A clock that is wrong does not outdate these. */
  readonly #made = new Set<string>();
  /** The ids of keys under which this tab has said the title. */
  readonly #titled = new Set<string>();

  constructor(chat: Chat) {
    this.#chat = chat;
  }

  mayBeSealed(room: string): boolean {
    return this.#chat.sealed.mayBeSealed(room);
  }

  isUrgent({ content }: Written): boolean {
    return content[0] === TITLE;
  }

  async seal({ room: name, content }: Written): Promise<{ content: Uint8Array; isFresh: () => boolean }> {
    const room = this.#chat.sealed.room(name);
    return this.trying(async () => {
      const isFresh = freshness();
      const told = await this.look(room);
      if (told === null && !this.#chat.sealed.mustBeSealed(name)) {
        return { content, isFresh };
      } else if (content.length > MOST_CONTENT_BYTES) {
        throw new Unsendable('it is too long');
      }
      const key = told === null || this.isOutdated(room, told) ? undefined : room.keys.get(told.id);
      if (told === null || key === undefined) {
        await this.rotate(room);
        throw new Behind('the room has a new key');
      }
      await this.#sayTitleAgain(room, told, content);
      if (!isFresh()) {
        throw new Behind('the machines answer too slowly');
      }
      return { content: await seal(key, bytesOf(told.id), this.#chat.key, content, random(32)), isFresh };
    });
  }

  async isCurrent({ room: name, content }: Written): Promise<boolean> {
    const room = this.#chat.sealed.room(name);
    try {
      const [told, line] = [await this.look(room), readSealed(content)];
      return told === null
        ? line === null && !this.#chat.sealed.mustBeSealed(name)
        : line !== null && toHex(line.id) === told.id && !this.isOutdated(room, told);
    } catch (error) {
      if (error instanceof Refused || error instanceof Lie) {
        return false;
      }
      throw error;
    }
  }

  /** Does this again while others are faster. What no waiting mends becomes `Unsendable`. */
  async trying<T>(work: () => Promise<T>): Promise<T> {
    for (let tries = 1; ; tries += 1) {
      try {
        return await work();
      } catch (error) {
        if (error instanceof Lie || error instanceof Refused) {
          throw new Unsendable(
            error instanceof Lie ? HALTED : isLostFor(error) ? 'you are no longer in this room' : error.message,
          );
        } else if (!(error instanceof Behind) || tries === MOST_TRIES) {
          throw error;
        }
      }
    }
  }

  /** K4: a fresh look, on which something may be written. */
  async look(room: SealedRoom): Promise<Seal | null> {
    const told = await room.look();
    if (room.isHalted) {
      throw new Lie(HALTED);
    }
    if (told === null && room.number > 0) {
      // Replicas leave out a room that the visitor is not in. This question says why.
      await this.#chat.source.room(room.name, 0);
    }
    if ((told?.number ?? 0) !== room.number) {
      throw new Behind('the machines are not up to date');
    }
    await room.checkOrigin();
    await this.#chat.sealed.devices.recall(room.checked.seats);
    return told;
  }

  isOutdated(room: SealedRoom, { id, isOutdated, untilUs }: Seal): boolean {
    const isOld = Date.now() * 1_000 >= untilUs && !this.#made.has(id);
    return isOutdated || isOld || room.checked.seats.some((seat) => this.#chat.sealed.devices.hasLostOne(seat));
  }

  /** Makes the room's next key. Throws `Behind` if somebody else was faster. */
  async rotate(room: SealedRoom): Promise<void> {
    const { device, key: signer, sealed, sender } = this.#chat;
    await sealed.ownKey.publish();
    const { before, seats, links, readers } = await room.next();
    await sealed.devices.checkReaders(seats, readers);
    const key = random(32);
    const roster = rosterDigest(seats, links);
    const header = { device, room: room.name, previous: newestId(before), roster, commitment: toHex(commitmentOf(key)) };
    const id = rotationId(header);
    const awake = readers.filter((reader) => !areEqual(reader, ASLEEP));
    const wrapped = concat(...(await wrapForAll(awake, bytesOf(id), key)));
    const signature = await signer.sign(rotationBytes(id, header.commitment));
    const end = await sender.send({ kind: 'rotate-key', ...header, readers: digest(...readers), signature, wrapped }).end;
    if (end.kind === 'rejected' && !['roster-changed', 'nonce-reused'].includes(end.code)) {
      throw new Refused({ code: end.code, message: end.code === 'muted' ? 'you may not write here for now' : end.reason });
    } else if (end.kind !== 'agreed') {
      // K5: this key is forgotten here, and nothing was sealed with it.
      throw new Behind('somebody else was faster');
    }
    this.#made.add(id);
    await room.look();
    await room.keepOwn({ number: before.rotations.length + 1, key });
  }

  sayTitle(room: SealedRoom, title: Title, isRenaming = false): Sending {
    this.#titled.add(newestId(room.checked));
    return this.#chat.sender.send({ kind: 'post-content', room: room.name, notify: [], content: encodeTitle(title, isRenaming) });
  }

  /** Who came reads no line of before, so the title is said under each key, before this. */
  async #sayTitleAgain(room: SealedRoom, { id, number }: Seal, content: Uint8Array): Promise<void> {
    const title = this.#chat.sealed.marks.of(room.name)?.title;
    const isDue = this.#made.has(id) || Date.now() * 1_000 > (room.checked.rotations.at(-1)?.timeUs ?? 0) + TITLE_US;
    if (content[0] === TITLE) {
      this.#titled.add(id);
    } else if (title !== undefined && title.rotation < number && isDue && !this.#titled.has(id)) {
      await this.sayTitle(room, title).kept;
    }
  }
}
