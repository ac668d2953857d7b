/** Device lists and recovery codes. The Rust tests read the same vectors. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { concat, Reader, toHex, Writer } from 'outvote-client/encoding';
import { contentOfText, decodeContent, type Text } from '../../src/lib/chat/content.ts';
import { encodeOperation } from '../../src/lib/chat/operations.ts';
import { encodeQuery, isReplicaSigned } from '../../src/lib/chat/queries.ts';
import { senderNameOf } from '../../src/lib/chat/titles.ts';
import { readOffer } from '../../src/lib/devices/offer.ts';
import { type PersonDevices, readDevices, readMyDevices, readPersonDevices } from '../../src/lib/devices/responses.ts';
import * as codes from '../../src/lib/devices/codes.ts';
import { labelOf } from '../../src/lib/devices/labels.ts';
import { carriedBy, deadlineWith, Link } from '../../src/lib/devices/link.ts';
import { bytesOf, NO_KEY } from '../../src/lib/devices/list.ts';
import { type DeviceRecord, DeviceChain, DeviceChainError } from '../../src/lib/devices/lists.ts';
import { asBefore, addedBy, nextList, overrideList, suspects, withoutUse } from '../../src/lib/devices/plans.ts';
import type { SignedOperation } from '../../src/lib/devices/signed.ts';
import { DAY_US } from '../../src/lib/devices/list-rules.ts';
import { pairOf } from '../../src/lib/encryption/hpke.ts';
import { CheckedLists } from '../../src/lib/devices/checked-lists.ts';

type Chain = { name: string; answers: string[]; outcome: string; number: number; keys: object[]; code_uses: object[] };
type Handshake = Record<'limit_us' | 'nonce' | 'second_until_us', number> &
  Record<'commitment' | 'second_key' | 'digits', string> & {
    first_offer: { person: string; by: string; name: string; until_us: number };
    second_answer: Record<'device' | 'encryption_key' | 'label', string>;
  };
type Vectors = {
  cluster: string;
  person: string;
  chains: Chain[];
  exchanges: { name: string; bytes: string; answer: string }[];
  offer: { code: string; key: string; handshake: Handshake };
  code_owners: Record<'name' | 'code' | 'lists' | 'outcome', string>[];
  pasted: Record<'offer' | 'recovery' | 'neither', string[]>;
  recovery: Record<'code' | 'key' | 'encryption_secret' | 'encryption_key', string>;
};

const vectors = JSON.parse(readFileSync('../vectors/devices.json', 'utf8')) as Vectors;
const { cluster, person } = vectors;
const CODES = { OtherPerson: 'other-person', Older: 'older', Unsigned: 'unsigned', Refused: 'refused', FalseKey: 'false-key' };

const told = (hex: string): PersonDevices => readPersonDevices(new Reader(bytesOf(hex)));
const exchange = (name: string) => vectors.exchanges.find((one) => one.name === name) ?? assert.fail(name);
const chain = (name: string) => vectors.chains.find((one) => one.name === name) ?? assert.fail(name);
const listsOf = (name: string) => new DeviceChain(person).extend(told(chain(name).answers.at(-1) ?? ''), [cluster]);
const labels = (keys: readonly DeviceRecord[]) => keys.map(({ label }) => label.replace('Gerät ', '') || 'first').sort();
const keyOf = (lists: DeviceChain, number: number) =>
  [...lists.ever.values()].find(({ label }) => label === `Gerät ${number}`) ?? assert.fail();

test('K2, K6: the page believes the same lists and encryption keys as the terminal', async () => {
  assert.ok(vectors.chains.length > 40);
  for (const { name, answers, outcome, number, keys, code_uses } of vectors.chains) {
    let lists = new DeviceChain(person);
    let code = 'ok';
    for (const answer of answers) {
      try {
        lists = await lists.extend(told(answer), [cluster]);
      } catch (error) {
        code = error instanceof DeviceChainError ? error.code : assert.fail(String(error));
      }
    }
    assert.equal(code, CODES[outcome.replace(/\(.*/, '') as keyof typeof CODES] ?? 'ok', name);
    const known = [...lists.ever.values()].sort((a, b) => (a.key < b.key ? -1 : 1));
    const shown = known.map(({ key, isCode, label, age, encryptionKey, version, revocation }) => ({
      ...{ key, is_code: isCode, label, age, version },
      ...{ encryption_key: toHex(encryptionKey ?? NO_KEY), struck_by: revocation?.by ?? null },
    }));
    const uses = lists.codeUses.map(({ list, added }) => ({ list, brought: added }));
    assert.deepEqual([lists.number, shown, uses], [number, keys, code_uses], name);
  }
});

test('a device is added with the bytes that replicas take, and their answers are read', async () => {
  const key = bytesOf(vectors.offer.key);
  const offer = readOffer(bytesOf(exchange('Offer').answer)) ?? assert.fail();
  const { device, ...proposal } = offer.answer ?? assert.fail();
  const first = new DeviceChain(person);
  const made = {
    SetEncryptionKey: encodeOperation({ kind: 'set-encryption-key', key: new Uint8Array(32).fill(5), version: 1 }),
    OfferDevice: encodeOperation({ kind: 'offer-device', key, untilUs: 2n ** 64n - 1n }),
    ProposeDevice: encodeOperation({ kind: 'propose-device', ...proposal }),
    SetDevices: encodeOperation({
      kind: 'set-devices',
      ...nextList(first, first.keys, { devices: [{ key: device, ...proposal }] }),
    }),
    Offer: encodeQuery({ kind: 'offer', key }),
    Devices: encodeQuery({ kind: 'devices', people: [{ person, after: 0 }] }),
    MyDevices: encodeQuery({ kind: 'my-devices' }),
  };
  Object.entries(made).forEach(([name, bytes]) => assert.equal(toHex(bytes), exchange(name).bytes, name));
  const lists = await first.extend(readDevices(bytesOf(exchange('Devices').answer))[0] ?? assert.fail(), [cluster]);
  assert.deepEqual(
    lists.keys.map(({ encryptionKey }) => encryptionKey),
    [new Uint8Array(32).fill(5), proposal.encryptionKey],
  );
  const mine = readMyDevices(bytesOf(exchange('MyDevices').answer));
  assert.deepEqual([mine.person, mine.standing, mine.number, mine.usedUs.has(person)], [person, 'device', 1, true]);
});

test('codes give the same keys as in the command-line client, and a typing mistake is noticed', async () => {
  const { offer, recovery } = vectors;
  const { publicKey } = codes.offerKey(codes.readOfferCode(` ${offer.code.toUpperCase().replace(' ', '-')}\n`) ?? assert.fail());
  assert.equal(toHex(publicKey), offer.key);
  const { signer, secret } = codes.recoveryKeys(codes.readRecoveryCode(recovery.code.replaceAll('0', 'O')) ?? assert.fail());
  const keys = [signer.publicKey, secret, (await pairOf(secret)).publicKey].map(toHex);
  assert.deepEqual(keys, [recovery.key, recovery.encryption_secret, recovery.encryption_key]);
  for (const wrong of ['', recovery.code.slice(1), recovery.code.replace('f3', '3f'), `${recovery.code}0`]) {
    assert.equal(codes.readRecoveryCode(wrong), null, wrong);
  }
  assert.equal(codes.readOfferCode('k7qm 2xwd 9htu'), null);
  const made = codes.newRecoveryCode();
  assert.equal(codes.readRecoveryCode(made), made);
});

test('the link handshake has the same values as in the command-line client', () => {
  const code = vectors.offer.code.replaceAll(' ', '');
  const expected = vectors.offer.handshake;
  const link = new Link(code, expected.first_offer);
  const device = { ...expected.second_answer, encryptionKey: bytesOf(expected.second_answer.encryption_key) };
  assert.equal(deadlineWith(link.proof, expected.limit_us), BigInt(expected.first_offer.until_us));
  assert.equal(toHex(link.commitment(device)), expected.commitment);
  assert.equal(toHex(codes.secondOfferKey(code).publicKey), expected.second_key);
  assert.equal(deadlineWith(expected.nonce, expected.limit_us), BigInt(expected.second_until_us));
  assert.equal(link.digits(device, carriedBy(expected.second_until_us)), expected.digits.replace(' ', ''));
});

test('a recovery code recognises its owner, and nobody who copied its key', async () => {
  assert.ok(vectors.code_owners.length > 5);
  for (const { name, code, lists, outcome } of vectors.code_owners) {
    const verified = await new DeviceChain(told(lists).person).extend(told(lists), [cluster]);
    assert.equal(await codes.ownerOf(codes.readRecoveryCode(code) ?? assert.fail(), verified), outcome, name);
  }
});

test('codes survive editors, mail programs and messengers', () => {
  const [offer = null, recovery = null] = [vectors.offer.code, vectors.recovery.code].map((code) => code.replaceAll(' ', ''));
  const expected = { offer: [offer, null], recovery: [null, recovery], neither: [null, null] };
  for (const kind of ['offer', 'recovery', 'neither'] as const) {
    assert.ok(vectors.pasted[kind].length > 5);
    for (const text of vectors.pasted[kind]) {
      assert.deepEqual([codes.readOfferCode(text), codes.readRecoveryCode(text)], expected[kind], JSON.stringify(text));
    }
  }
});

test('a revoked device signs no list that the replicas made up', async () => {
  const lists = await listsOf('the code outvotes a thief');
  const own = keyOf(lists, 12);
  const other = lists.ever.get(person) ?? assert.fail();
  const ballot = (list: ReturnType<typeof nextList>, author = person) =>
    ({ author, payload: encodeOperation({ kind: 'set-devices', ...list }) }) as SignedOperation;
  const fallback = nextList(lists, asBefore(lists, own));
  const asked = nextList(lists, [own, other]);
  assert.notDeepEqual(asked, fallback);
  assert.deepEqual(overrideList(lists, own, [ballot(asked)]), asked);
  const intruder = { key: '07'.repeat(32), encryptionKey: NO_KEY, label: '' };
  for (const forged of [
    ballot(nextList(lists, [own, other], { devices: [intruder] })),
    ballot({ ...asked, number: 3, previous: lists.idAt(2) ?? assert.fail() }),
    ballot(asked, intruder.key),
  ]) {
    assert.deepEqual(overrideList(lists, own, [forged]), fallback);
  }
});

test('who removes a device or a used code is shown what came by it', async () => {
  // The first device let in 11 and 12 on day 100, and 11 made the code 13.
  const begun = await new DeviceChain(person).extend(told(chain('an older list again').answers[1] ?? ''), [cluster]);
  assert.deepEqual(labels(addedBy(begun, person)), ['11', '12', '13']);
  assert.deepEqual(labels(suspects(begun, person, keyOf(begun, 12).key, 106 * DAY_US)), ['11', '13']);
  assert.deepEqual(labels(suspects(begun, person, keyOf(begun, 12).key, 107 * DAY_US)), []);
  const regained = await listsOf('the code outvotes a thief');
  assert.deepEqual(labels(asBefore(regained, keyOf(regained, 12))), ['12', '13', 'first']);
  const found = await listsOf('a lost paper on day 89');
  assert.deepEqual(labels(withoutUse(found, found.codeUses[0] ?? assert.fail())), []);
  const hidden = await listsOf('a use of the code that a later list hides');
  assert.deepEqual(labels(withoutUse(hidden, hidden.codeUses[0] ?? assert.fail())), ['11', '12', 'first']);
});

test('lists that are wanted together share a query, and one broken person breaks no other', async () => {
  const stranger = '07'.repeat(32);
  const { answers } = chain('three lists, and a fourth that strikes off');
  const asked: unknown[] = [];
  // The second person is shown the first one's lists.
  const answer = bytesOf(`9302000000${answers[1]}${answers[1]}`);
  const lists = new CheckedLists({ ask: (query) => (asked.push(query), Promise.resolve(answer)) }, [cluster]);
  const [own, other, again] = await Promise.allSettled([lists.of(person), lists.fresh(stranger), lists.fresh(person)]);
  assert.deepEqual([own.status, other.status, again.status, asked.length], ['fulfilled', 'rejected', 'fulfilled', 1]);
  assert.equal((await lists.of(person, 4)).number, 4);
  assert.ok(await lists.isDeviceOf(person, keyOf(await lists.of(person), 11).key));
  assert.equal(asked.length, 1);
  assert.ok(!(await lists.isDeviceOf(person, stranger)));
});

test('K2, K6: a page that is loaded anew takes no other list, and nothing older, than it has seen', async (context) => {
  const kept = new Map<string, string>();
  const value = { getItem: (place: string) => kept.get(place) ?? null, setItem: kept.set.bind(kept) };
  Object.defineProperty(globalThis, 'localStorage', { value, configurable: true });
  context.after(() => Reflect.deleteProperty(globalThis, 'localStorage'));
  const visit = (answer: string, clusters = [cluster]) =>
    new CheckedLists({ ask: () => Promise.resolve(bytesOf(`9301000000${answer}`)) }, clusters).fresh(person);
  const lies = { 'another fourth list': 'refused', 'an older list again': 'older', 'an older encryption key': 'older' };
  for (const [name, code] of Object.entries(lies)) {
    const [seen = '', other = ''] = chain(name).answers;
    kept.clear();
    await visit(seen);
    await assert.rejects(visit(other), { code }, name);
    await visit(seen);
    // Under the next committee the chat may go on from an earlier snapshot.
    await visit(other, ['09'.repeat(32), cluster]);
  }
});

test('a machine’s query counts only if it is the one that the event names', () => {
  const query = encodeQuery({ kind: 'entries', room: 'lobby', after: 3, before: 5, limit: 1 });
  const wrapped = (inner: Uint8Array, number = 30) =>
    Uint8Array.of(number, ...new Uint8Array(74), inner.length, 0, 0, 0, ...inner);
  assert.ok(isReplicaSigned(wrapped(query), query));
  assert.ok(!isReplicaSigned(wrapped(query, 9), query));
  assert.ok(!isReplicaSigned(wrapped(encodeQuery({ kind: 'entries', room: 'attic', after: 3, before: 5, limit: 1 })), query));
});

test('an imported line shows its nick beside its author, if that could be a name', () => {
  const said = (nick: string) => decodeContent(toHex(concat(contentOfText('hi'), new Writer().u8(0).u8(1).string(nick).bytes())));
  const speakers = ['ben', ' ', 'a\nb', 'x'.repeat(65)].map((nick) => senderNameOf(said(nick) as Text, 'ada'));
  assert.deepEqual(speakers, ['ben (via ada)', 'ada', 'ada', 'ada']);
});

test('a device is called by its browser and its system', () => {
  const called = (userAgent: string, maxTouchPoints = 0) => labelOf({ userAgent, maxTouchPoints });
  const mac = 'Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7) AppleWebKit/605.1.15 Version/18.0 Safari/605.1.15';
  assert.deepEqual([called(mac), called(mac, 5), called('')], ['Safari on a Mac', 'Safari on an iPad', 'A browser']);
  assert.equal(called('Mozilla/5.0 (Linux; Android 10; K) Chrome/140.0.0.0 Mobile Safari/537.36'), 'Chrome on an Android phone');
});
