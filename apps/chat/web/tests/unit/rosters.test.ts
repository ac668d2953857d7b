/** K1, K3, K4, K6, K10, K12: the web app verifies responses as the command-line client does. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { bytesOf, concat, Writer } from 'outvote-client/encoding';
import type { Query } from '../../src/lib/chat/queries.ts';
import { readDevices } from '../../src/lib/devices/responses.ts';
import { DeviceChain } from '../../src/lib/devices/lists.ts';
import { readRotations, readEncryptionStates } from '../../src/lib/encryption/responses.ts';
import { safetyNumber } from '../../src/lib/encryption/digests.ts';
import { VerificationError, listIn, newestId, take, unsealed } from '../../src/lib/encryption/roster.ts';
import type { Chat } from '../../src/state/chat.svelte.ts';
import { People } from '../../src/lib/chat/people.ts';
import { Devices } from '../../src/lib/encryption/devices.ts';
import { StaleDataError, EncryptedRoom } from '../../src/lib/encryption/room.ts';
import { MemoryStorage } from '../../src/lib/storage/memory-storage.ts';
import { MessageEncryptor } from '../../src/state/encryption/message-encryptor.ts';
import type { Loose } from 'outvote-client/test-support/cluster';

// Outside of a page nothing follows these values.
const plain = (value: unknown) => value;
Object.assign(globalThis, { $state: Object.assign(plain, { raw: plain }) });
Object.defineProperty(globalThis, 'localStorage', { value: new MemoryStorage(), configurable: true });

const vectors = JSON.parse(readFileSync('../vectors/rosters.json', 'utf8')) as Loose;
/** An answer of this kind that lists one item. */
const listing = (kind: number, item: string) => concat(new Writer().u8(kind).u32(1).bytes(), bytesOf(item));

const people = new Map<string, DeviceChain>();
for (const told of vectors['people'].flatMap((one: string) => readDevices(listing(147, one)))) {
  people.set(told.person, await new DeviceChain(told.person).extend(told, [vectors['cluster']]));
}
const known = (person: string) => people.get(person) ?? new DeviceChain(person);
const fresh = (person: string) => Promise.resolve(known(person));
const devices = new Devices({ lists: { known, fresh, of: fresh } } as unknown as Chat);

async function checkedAfter(taken: number, room: string) {
  let checked = unsealed(room);
  for (const one of vectors['rotations'].slice(0, taken)) {
    checked = await take(checked, readRotations(listing(155, one.rotation))[0] ?? assert.fail(), devices.listOf);
    assert.deepEqual([newestId(checked), safetyNumber(one.id)], [one.id, one.digits]);
  }
  return checked;
}

async function outcomeOf(one: Loose): Promise<string> {
  const name: string = one['room'] ?? vectors['room'];
  const ask = ({ kind }: Query) => {
    assert.equal(kind, 'roster', 'more');
    return Promise.resolve(concat(Uint8Array.of(154), bytesOf(one['roster'])));
  };
  const origin = one['link'] && { link: one['link'], inviter: one['inviter'] };
  const source = { ask, askFresh: () => Promise.resolve(listing(153, one['seal'])) };
  const sealed = { devices, marks: { of: () => ({ origin }), set: plain, accept: plain } };
  const names = new People({ nameOf: () => Promise.resolve(null), keyOf: () => Promise.resolve(null) });
  const chat = {
    committee: { cluster: new Uint8Array() },
    device: one['name'],
    devices: { addedMs: null },
    people: names,
    source,
    encryption: sealed,
  } as unknown as Chat;
  const room = new EncryptedRoom(chat, name, () => undefined);
  room.checked = await checkedAfter(one['taken'], name);
  try {
    if (one['rotation'] !== undefined) {
      await take(room.checked, readRotations(listing(155, one['rotation']))[0] ?? assert.fail(), devices.listOf);
    } else if (one['roster'] !== undefined) {
      const { seats: entries, readers } = await room.next();
      await devices.checkReaders(entries, readers);
      await room.checkOrigin();
    } else {
      const sealing = new MessageEncryptor(chat);
      await sealing.refresh(room);
      const status = readEncryptionStates(listing(153, one['seal']))[0] ?? assert.fail();
      return sealing.isOutdated(room, status) || sealing.isOld(room, status, 0) ? 'rotate' : 'write';
    }
    return 'fine';
  } catch (error) {
    const { message } = error as Error;
    return error instanceof VerificationError
      ? room.lie || message
      : error instanceof StaleDataError
        ? 'behind'
        : (message.split('\n')[0] ?? '');
  }
}

test('each roster, rotation and look has the outcome that it has in the terminal', async (context) => {
  const clock = context.mock.method(Date, 'now');
  for (const one of vectors['cases']) {
    clock.mock.mockImplementation(() => (one.now_us ?? 0) / 1_000);
    assert.equal(await outcomeOf(one), one.outcome, one.name);
  }
});

test('a line counts if its device was listed while its person sat in the room', async () => {
  const checked = await checkedAfter(Infinity, vectors['room']);
  for (const { number, person, device, counts } of vectors['vouches']) {
    const list = listIn(checked, number, person);
    assert.equal(list !== null && (await devices.isDeviceOf(person, list, device)), counts, `${number} ${person} ${device}`);
  }
});
