/** Downloads from replicas that lie, blobs from authors who cheat, and range responses. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { BLOB_CHUNK_BYTES } from 'outvote-client/blobs';
import { BlobReader } from '../../src/lib/blobs/reader.ts';
import type { FileReference } from '../../src/lib/chat/content.ts';
import { crc32, zip } from '../../src/lib/encoding/zip.ts';
import { mediaResponse } from '../../src/worker/media-response.ts';
import { BlobReplicas, chunksOf, type Lie, pattern } from '../support/blob-replicas.ts';

const KEY = '09'.repeat(32);
const PREVIEW_SIZE = 1_000;
const SIZE = 600_000;
const PLAINTEXT = pattern(PREVIEW_SIZE + SIZE);
const FILE = Buffer.from(PLAINTEXT.subarray(PREVIEW_SIZE));
const ENCRYPTED = await chunksOf(PLAINTEXT, KEY);

function setUp(chunks = ENCRYPTED, change: Partial<FileReference> = { key: KEY }, timing = {}) {
  const replicas = new BlobReplicas();
  const blob = { previewSize: PREVIEW_SIZE, durationMs: 0, waveform: new Uint8Array() };
  const file = { file: replicas.store(chunks), size: SIZE, media: 'video/mp4', blob, ...change };
  return { replicas, reader: new BlobReader(replicas.client({ hedgeMs: 600_000, ...timing }), file) };
}

const isFile = async (blob: Blob) => FILE.equals(Buffer.from(await blob.arrayBuffer()));

test('a preview and a file arrive intact and with progress, encrypted or not', async () => {
  for (const { replicas, reader } of [setUp(), setUp(await chunksOf(PLAINTEXT, undefined), {})]) {
    assert.deepEqual(await reader.preview(), PLAINTEXT.slice(0, PREVIEW_SIZE));
    assert.deepEqual(replicas.requests, ['0 GET manifest', '0 GET 0']);
    const progress: number[] = [];
    assert.ok(await isFile(await reader.download({ onProgress: (bytes) => progress.push(bytes) })));
    assert.deepEqual([progress.length, progress.at(-1)], [3, SIZE]);
  }
});

test('a browser without WebCrypto reads and writes the same chunks', async (context) => {
  context.mock.getter(Object.getPrototypeOf(crypto) as Crypto, 'subtle', () => undefined);
  assert.equal(crypto.subtle, undefined);
  assert.deepEqual(await chunksOf(PLAINTEXT, KEY), ENCRYPTED);
  assert.ok(await isFile(await setUp().reader.download()));
});

for (const lie of ['wrong bytes', 'endless response', 'denies', 'offline', 'silent'] satisfies Lie[]) {
  test(`a download leaves a replica that starts to fail, and does not return to it: ${lie}`, async () => {
    const { replicas, reader } = setUp(ENCRYPTED, { key: KEY }, lie === 'silent' ? { hedgeMs: 50 } : {});
    await reader.preview();
    const liar = Number(replicas.requests.at(-1)?.[0]);
    replicas.lies = { [liar]: lie };
    replicas.requests.length = 0;
    assert.ok(await isFile(await reader.download()));
    assert.ok(replicas.requests.includes(`${liar} GET 1`));
    assert.ok(!replicas.requests.find((request) => request.endsWith('GET 2'))?.startsWith(`${liar}`));
  });
}

test('a wrong manifest is discarded, and wrong bytes from all replicas are never returned', async () => {
  const { replicas, reader } = setUp();
  replicas.lies = { 0: 'wrong bytes' };
  await reader.preview();
  assert.deepEqual(replicas.requests, ['0 GET manifest', '1 GET manifest', '1 GET 0']);
  replicas.lies = { 0: 'wrong bytes', 1: 'wrong bytes', 2: 'wrong bytes', 3: 'denies' };
  await assert.rejects(reader.download(), /no machine could send the file/);
  replicas.lies = { 0: 'denies', 1: 'denies', 2: 'denies', 3: 'denies' };
  await assert.rejects(reader.download(), /deleted, or you no longer have access/);
});

test('a download waits while the device is offline, and then continues with the same chunk', async (context) => {
  const { replicas, reader } = setUp();
  const navigator = { onLine: true };
  const original = Object.getOwnPropertyDescriptor(globalThis, 'navigator') ?? { value: undefined };
  Object.defineProperty(globalThis, 'navigator', { value: navigator, configurable: true });
  context.after(() => Object.defineProperty(globalThis, 'navigator', original));
  let failures = 0;
  replicas.onRequest = (request) => {
    // Ten attempts at each replica fail, from the second chunk on.
    navigator.onLine = !request.endsWith('GET 1') || (failures += 1) > 40;
    if (!navigator.onLine) {
      throw new TypeError('fetch failed');
    }
  };
  assert.ok(await isFile(await reader.download({ signal: new AbortController().signal })));
  assert.equal(replicas.requests.filter((request) => request.endsWith('GET 0')).length, 1);
});

test('a cancelled download stops its request', async () => {
  const { replicas, reader } = setUp();
  const controller = new AbortController();
  replicas.lies = { 0: 'silent' };
  replicas.onRequest = () => queueMicrotask(() => controller.abort());
  await assert.rejects(reader.download({ signal: controller.signal }), { name: 'AbortError' });
  assert.deepEqual(replicas.requests, ['0 GET manifest']);
});

test('reordered, truncated or shortened chunks fail, although they match their manifest', async () => {
  const [first, second, third] = ENCRYPTED as [Uint8Array, Uint8Array, Uint8Array];
  const twoChunks = { key: KEY, size: 2 * (BLOB_CHUNK_BYTES - 16) - PREVIEW_SIZE };
  const whole = pattern(BLOB_CHUNK_BYTES);
  for (const [name, { reader }] of Object.entries({
    reordered: setUp([second, first, third]),
    truncated: setUp([first, second]),
    'truncated, with a matching size': setUp([first, second], twoChunks),
    'another key': setUp(ENCRYPTED, { key: '0a'.repeat(32) }),
    'a short chunk': setUp([whole.subarray(10), whole.subarray(0, 20)], { size: BLOB_CHUNK_BYTES + 10 - PREVIEW_SIZE }),
    'too large': setUp(ENCRYPTED, { key: KEY, size: 2 ** 31 }),
  })) {
    await assert.rejects(reader.download(), /damaged or was changed/, name);
  }
});

test('a downloaded file never has a type that can execute', async () => {
  const typeOf = async (media: string) => (await setUp([], { size: 0, media, blob: undefined }).reader.download()).type;
  for (const media of ['text/html', 'image/svg+xml', 'video/mp4,text/html', 'audio/x+xml', 'application/pdf', '']) {
    assert.equal(await typeOf(media), 'application/octet-stream', media);
  }
  assert.equal(await typeOf('audio/webm;codecs=opus, text/html'), 'audio/webm');
  assert.deepEqual([await typeOf('audio/m4a'), await typeOf('Audio/MP3')], ['audio/mp4', 'audio/mpeg']);
});

function requestRange(reader: BlobReader, range: string | null, type = 'video/mp4', mode: RequestMode = 'no-cors') {
  const url = `https://chat.test/media-stream/token?${new URLSearchParams({ type, size: String(SIZE) })}`;
  const headers = new Headers(range === null ? {} : { range });
  return mediaResponse({ url, mode, headers }, (start, end) => reader.read(start, end), '');
}

test('a range request downloads only its own chunks', async () => {
  for (const [range, start, end, chunks] of [
    ['bytes=0-1', 0, 2, [0]],
    ['bytes=261127-261128', 261_127, 261_129, [0, 1]],
    ['bytes=550000-', 550_000, SIZE, [2]],
    ['bytes=-10', SIZE - 10, SIZE, [2]],
    ['bytes=0-9999999', 0, SIZE, [0, 1, 2]],
  ] as const) {
    const { replicas, reader } = setUp();
    const response = await requestRange(reader, range);
    assert.deepEqual([response.status, response.headers.get('content-range')], [206, `bytes ${start}-${end - 1}/${SIZE}`]);
    assert.ok(FILE.subarray(start, end).equals(Buffer.from(await response.arrayBuffer())), range);
    assert.deepEqual(
      replicas.requests.slice(1),
      chunks.map((number) => `0 GET ${number}`),
    );
  }
});

test('a range without an end gets 1 MiB, but WebKit gets the rest of the file, read on demand', async (context) => {
  const url = 'https://chat.test/media-stream/token?type=video/mp4&size=5000000';
  const read = context.mock.fn(() => Promise.resolve(new Uint8Array(1_000)));
  const rangeFor = async (userAgent: string) =>
    (await mediaResponse({ url, mode: 'no-cors', headers: new Headers({ range: 'bytes=0-' }) }, read, userAgent)).headers.get(
      'content-range',
    );
  assert.equal(await rangeFor('AppleWebKit/537.36 Chrome/140.0 Safari/537.36'), 'bytes 0-1048575/5000000');
  assert.equal(await rangeFor('AppleWebKit/605.1.15 Version/18.5 Safari/605.1.15'), 'bytes 0-4999999/5000000');
  assert.equal(read.mock.callCount(), 2);
});

test('the worker refuses unsafe types, navigations and impossible ranges', async () => {
  const { replicas, reader } = setUp();
  assert.equal((await requestRange(reader, null, 'text/html')).status, 404);
  assert.equal((await requestRange(reader, null, 'image/svg+xml')).status, 404);
  assert.equal((await requestRange(reader, null, 'video/mp4', 'navigate')).status, 404);
  assert.equal((await requestRange(reader, `bytes=${SIZE}-`)).status, 416);
  assert.deepEqual(replicas.requests, []);
  assert.ok(await isFile(await (await requestRange(reader, null)).blob()));
  replicas.lies = { 0: 'denies', 1: 'denies', 2: 'denies', 3: 'denies' };
  assert.equal((await requestRange(reader, 'bytes=0-1')).status, 502);
});

test('an archive is the same whether a file is in memory or in a Blob', async () => {
  const checksum = crc32(FILE.subarray(100), crc32(FILE.subarray(0, 100)));
  const archive = async (content: Parameters<typeof zip>[0][0]['content']) =>
    Buffer.from(await new Blob(zip([{ name: 'a', content }]) as BlobPart[]).arrayBuffer());
  assert.ok((await archive(FILE)).equals(await archive({ data: new Blob([FILE]), checksum })));
});
