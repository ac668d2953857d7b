/** K7: the queries that a device spends on its room keys. Each `visit` opens the app again. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { bytesOf, toHex, Writer } from 'outvote-client/encoding';
import type { Query } from '../../src/lib/chat/queries.ts';
import { pairOf } from '../../src/lib/encryption/hpke.ts';
import { Keyring } from '../../src/lib/encryption/keyring.ts';
import type { EncryptionState } from '../../src/lib/encryption/responses.ts';
import { commitmentOf, share } from '../../src/lib/encryption/room-keys.ts';
import { EncryptedRoom } from '../../src/lib/encryption/room.ts';
import { unsealed, type VerifiedRoster } from '../../src/lib/encryption/roster.ts';
import { MemoryStorage } from '../../src/lib/storage/memory-storage.ts';
import { saveSetting } from '../../src/lib/storage/settings.ts';
import type { Chat } from '../../src/state/chat.svelte.ts';
import { KeySharing } from '../../src/state/encryption/key-sharing.ts';

test.beforeEach(() => Object.defineProperty(globalThis, 'localStorage', { value: new MemoryStorage(), configurable: true }));

const ME = '01'.repeat(32);
const OTHER_DEVICE = '02'.repeat(32);
const CODE = '03'.repeat(32);
const CODE_SECRET = new Uint8Array(32).fill(4);
const KEYS = [1, 2].map((number) => ({ number, id: `0${number}`.repeat(32), key: new Uint8Array(32).fill(number) }));

/** A room with two verified rotations, in a browser that has the keys with the numbers `held`. */
async function roomWith(name: string, held: number[], state: Partial<EncryptionState>) {
  const rotations = KEYS.map(({ id, key }) => ({ id, person: ME, commitment: toHex(commitmentOf(key)), index: 0, timeUs: 0 }));
  const keyring = new Keyring('', ME, name);
  await keyring.keep({ ...unsealed(name), rotations } as VerifiedRoster);
  await keyring.keys(new Map(KEYS.filter(({ number }) => held.includes(number)).map(({ id, key }) => [id, key])));
  await keyring.spread(KEYS.map(({ id }) => id));
  const seal = { room: name, number: 2, id: KEYS[1]?.id, firstKey: 1, requests: 0, shares: 0, ...state } as EncryptionState;
  const world = { seal, isRequested: false, sharedWithCode: null as Uint8Array | null };

  /** Returns the kinds of the queries and operations that the visit sends. */
  async function visit(): Promise<string[]> {
    const sent: string[] = [];
    const ask = async (query: Query) => {
      sent.push(query.kind);
      if (query.kind === 'key-requests') {
        const request = (to: Writer) => to.fixed(bytesOf(ME), 32).fixed(bytesOf(OTHER_DEVICE), 32).u64(1n).u64(2n).u64(0n);
        return new Writer()
          .u8(157)
          .list(world.isRequested ? [1] : [], request)
          .bytes();
      } else if (query.kind === 'shared-keys') {
        const { sharedWithCode } = world;
        const shares = sharedWithCode !== null && query.reader === CODE && query.after === 0 ? [sharedWithCode] : [];
        return new Writer()
          .u8(156)
          .list(shares, (to, sealed) => to.u64(1n).blob(sealed))
          .bytes();
      }
      return new Writer()
        .u8(query.kind === 'seals' ? 153 : 155)
        .u32(0)
        .bytes();
    };
    const send = ({ kind }: { kind: string }) => {
      sent.push(kind);
      return { end: Promise.resolve({ kind: 'unsent' }) };
    };
    const chat = {
      me: ME,
      device: ME,
      key: { publicKey: bytesOf(ME) },
      committee: { cluster: new Uint8Array() },
      source: { ask, askFresh: ask },
      sender: { send },
      devices: { place: (what: string) => what },
      rooms: { info: () => undefined, refresh: () => undefined },
      encryption: {
        marks: { of: () => null, set: () => undefined },
        ownKey: { publish: () => undefined },
        follow: () => Promise.resolve({ rooms: [room], isWhole: true }),
      },
    } as unknown as Chat;
    const room: EncryptedRoom = new EncryptedRoom(chat, name, () => undefined);
    await room.follow(world.seal);
    await new KeySharing(chat).follow(room);
    assert.equal(room.lie, '');
    return sent;
  }
  return { world, keyring, visit };
}

test('a later visit asks for key requests only if somebody has made a new one', async () => {
  const { world, visit } = await roomWith('answered', [1, 2], { requests: 1 });
  assert.deepEqual(await visit(), ['key-requests']);
  assert.deepEqual(await visit(), []);
  world.seal.requests = 2;
  assert.deepEqual(await visit(), ['key-requests']);
  assert.deepEqual(await visit(), []);
});

test('a request that could not be answered is tried again on the next visit', async () => {
  const { world, visit } = await roomWith('unanswered', [1, 2], { requests: 1 });
  world.isRequested = true;
  assert.ok((await visit()).includes('join'));
  assert.ok((await visit()).includes('join'));
});

test('a member without the earlier history looks through the shared keys only if there are new ones', async () => {
  const { world, visit } = await roomWith('joined later', [2], { firstKey: 2, shares: 1 });
  assert.deepEqual(await visit(), ['shared-keys']);
  assert.deepEqual(await visit(), []);
  world.seal.shares = 2;
  assert.deepEqual(await visit(), ['shared-keys']);
});

test('a recovered device takes its keys from the code, and requests none', async () => {
  const { world, keyring, visit } = await roomWith('recovered', [], { shares: 1 });
  world.sharedWithCode = await share((await pairOf(CODE_SECRET)).publicKey, KEYS);
  saveSetting('came', { by: 'code', code: CODE, secret: toHex(CODE_SECRET) });
  assert.deepEqual(await visit(), ['shared-keys', 'shared-keys']);
  assert.equal((await keyring.keys()).size, 2);
  assert.deepEqual(await visit(), []);
});

test('a device whose code supplies nothing requests its keys, on every visit', async () => {
  const { visit } = await roomWith('not supplied', [], {});
  saveSetting('came', { by: 'code', code: CODE, secret: toHex(CODE_SECRET) });
  assert.ok((await visit()).includes('request-keys'));
  assert.ok((await visit()).includes('request-keys'));
});
