/** The formats of encrypted rooms, checked against the Rust code's vectors and published ones. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { expand, extract } from '@noble/hashes/hkdf.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesOf, toHex } from 'outvote-client/encoding';
import { decodeContent, encodeContent } from '../../src/lib/chat/content.ts';
import { readInvitation, ticketOf, withTitle } from '../../src/lib/chat/invitation.ts';
import { decryptFile, paddedSize } from '../../src/lib/encryption/file.ts';
import { newPair, pairOf } from '../../src/lib/encryption/hpke.ts';
import { open, readEncrypted, seal, secretOf } from '../../src/lib/encryption/message.ts';
import { commitmentOf, openShared, share, unwrap, wrapForAll } from '../../src/lib/encryption/room-keys.ts';
import { suite as native } from '../../src/lib/encryption/suite-native.ts';
import { gcm, suite as portable, x25519 } from '../../src/lib/encryption/suite-portable.ts';
import { encodeTitle, readTitle } from '../../src/lib/encryption/title.ts';
import type { Loose } from 'outvote-client/test-support/cluster';

const read = (name: string) => JSON.parse(readFileSync(`../vectors/${name}.json`, 'utf8')) as Loose;
const vectors = read('sealed');
const published = read('primitives');
const bytes = (json: Loose, name: string) => bytesOf(json[name]).slice();
const roomKey = bytes(vectors, 'room_key');
const id = bytes(vectors, 'rotation');
const salt = bytes(vectors, 'salt');
const content = (name: string) => (vectors['messages'] as Loose[]).find((one) => one['name'] === name)?.['content'] as string;

/** What comes of it in hexadecimal; `null` if it is refused. */
async function outcome(work: () => Uint8Array | Promise<ArrayBuffer>): Promise<string | null> {
  try {
    return toHex(new Uint8Array(await work()));
  } catch {
    return null;
  }
}

test('a line is sealed to the same bytes as in the terminal, and nothing else opens', async () => {
  for (const one of vectors['messages']) {
    const sealed = await seal(roomKey, id, ticketOf(bytes(vectors, 'device_seed')), bytes(one, 'content'), salt);
    assert.equal(toHex(sealed), one.sealed, one.name);
    assert.equal(toHex(secretOf(roomKey, salt)), one.secret);
    const line = readEncrypted(sealed);
    const opened = line && (await open(line, bytes(one, 'secret')));
    assert.deepEqual(opened && [toHex(opened.device), toHex(opened.content)], [vectors['device'], one.content]);
  }
  for (const one of vectors['refused']) {
    const line = readEncrypted(bytes(one, 'sealed'));
    assert.equal(line && (await open(line, secretOf(roomKey, line.salt))), null, one.name);
  }
});

test('files, titles, reports and links are those of the terminal', async () => {
  const { file, link } = vectors;
  assert.equal(toHex(await decryptFile(bytes(file, 'key'), bytes(file, 'stored'), 5)), file.plain);
  await assert.rejects(decryptFile(roomKey, bytes(file, 'stored'), 5));
  for (const [plain, stored] of vectors['file_sizes']) {
    assert.equal(paddedSize(plain, 1024 * 1024 - 16) + 16, stored);
  }
  const shown = decodeContent(content('file'));
  const report = decodeContent(content('report'));
  assert.ok(shown.kind === 'file' && shown.key === file.key && report.kind === 'text' && report.secret === '06'.repeat(32));
  assert.deepEqual([shown, report].map(encodeContent).map(toHex), [content('file'), content('report')]);
  const title = { number: 2, title: 'Grüße', sign: '🌻', hue: 40 };
  assert.deepEqual([readTitle(bytesOf(content('title'))), toHex(encodeTitle(title))], [title, content('title')]);
  assert.equal(withTitle(link.text.split('-')[0], link.title), link.text);
  assert.notEqual(readInvitation(link.text), null);
});

test('a room key opens for its device and rotation alone, and a broken key stops nobody (K6)', async () => {
  const pair = await pairOf(bytes(vectors, 'decryption_key'));
  const other = await newPair();
  assert.deepEqual([pair.publicKey, commitmentOf(roomKey)].map(toHex), [vectors['encryption_key'], vectors['commitment']]);
  assert.deepEqual(await unwrap(pair, id, bytes(vectors, 'wrapped')), roomKey);
  assert.equal(await unwrap(pair, salt, bytes(vectors, 'wrapped')), null);
  assert.equal(await unwrap(other, id, bytes(vectors, 'wrapped')), null);
  const keys = await openShared(pair, bytes(vectors, 'shared'));
  assert.deepEqual(
    keys.map(({ number, key }) => [number, toHex(key)]),
    vectors['shared_keys'],
  );
  assert.deepEqual(await openShared(other, (await share(other.publicKey, keys)) ?? id), keys);
  const lowOrder = Uint8Array.of(1, ...new Uint8Array(31));
  const [broken, sound = id] = await wrapForAll([lowOrder, other.publicKey], id, roomKey);
  assert.deepEqual([broken?.length, await unwrap(other, id, sound)], [80, roomKey]);
});

test('both ways of HPKE open the vector of RFC 9180', async () => {
  for (const one of published['hpke']) {
    assert.equal(toHex((await pairOf(bytes(one, 'skRm'))).publicKey), one.pkRm);
    for (const suite of [native, portable] as (typeof portable)[]) {
      const secret = await suite.DeserializePrivateKey(bytes(one, 'skRm'), true);
      const terms = { info: bytes(one, 'info'), aad: bytes(one, 'aad') };
      assert.equal(toHex(await suite.Open(secret, bytes(one, 'enc'), bytes(one, 'ct'), terms)), one.pt);
    }
  }
});

test('X25519, AES-GCM and HKDF meet the vectors of Wycheproof, in WebCrypto and without it', async () => {
  const { subtle } = crypto;
  for (const one of published['x25519']) {
    const inWebCrypto = async () => {
      const own = (await native.DeserializePrivateKey(bytes(one, 'private'))) as CryptoKey;
      return subtle.deriveBits({ name: 'X25519', public: await native.DeserializePublicKey(bytes(one, 'public')) }, own, 256);
    };
    const without = () => x25519.getSharedSecret(bytes(one, 'private'), bytes(one, 'public'));
    assert.deepEqual([await outcome(inWebCrypto), await outcome(without)], [one.shared, one.shared], `X25519 ${one.id}`);
  }
  for (const one of published['aes_gcm']) {
    const key = await subtle.importKey('raw', bytes(one, 'key'), 'AES-GCM', false, ['decrypt']);
    const iv = bytes(one, 'iv');
    const additionalData = bytes(one, 'aad');
    const sealed = bytes(one, 'ct');
    const inWebCrypto = () => subtle.decrypt({ name: 'AES-GCM', iv, additionalData }, key, sealed);
    const without = () => gcm(bytes(one, 'key'), iv, additionalData).decrypt(sealed);
    assert.deepEqual([await outcome(inWebCrypto), await outcome(without)], [one.msg, one.msg], `AES-GCM ${one.id}`);
  }
  for (const one of published['hkdf']) {
    const secret = extract(sha256, bytes(one, 'ikm'), bytes(one, 'salt'));
    assert.equal(toHex(expand(sha256, secret, bytes(one, 'info'), one.okm.length / 2)), one.okm, `HKDF ${one.id}`);
  }
});
