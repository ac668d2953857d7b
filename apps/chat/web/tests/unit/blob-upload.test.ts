/** Uploads through replicas that lie, and their resumption. The store works in memory here. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { PermanentError } from 'outvote-client/blobs';
import { RejectedError } from 'outvote-client/core';
import { toHex, Writer } from 'outvote-client/encoding';
import { Approvals } from 'outvote-client/test-support/protocol';
import { type BlobOperation, deliver, type DeliveryServices, release } from '../../src/lib/blobs/delivery.ts';
import { BlobReader } from '../../src/lib/blobs/reader.ts';
import { type StoredUpload, UploadStore } from '../../src/lib/blobs/upload-store.ts';
import { decodeContent } from '../../src/lib/chat/content.ts';
import { BlobReplicas, type Lie, pattern } from '../support/blob-replicas.ts';
import { makeCluster } from 'outvote-client/test-support/cluster';

const DATA = pattern(600_000);
const EXPIRES_US = 1_000;
const DETAILS = {
  name: 'a.bin',
  media: '',
  width: 0,
  height: 0,
  durationMs: 0,
  waveform: new Uint8Array(),
  text: 'hi',
  reply: null,
};
const FILE = { ...DETAILS, data: new Blob([DATA]), preview: Uint8Array.of(1, 2, 3), notify: [] };
const rejection = (code: string) => new RejectedError({ code, message: `rejected with ${code}` });
const isTemporary = (error: unknown) => !(error instanceof PermanentError);

/** One stored file, and a chat that records the operations that it accepts. */
async function setUp(file = FILE, timing = {}) {
  const replicas = new BlobReplicas();
  const store = new UploadStore('device');
  await store.add('lobby', file, true);
  const chat = { operations: [] as BlobOperation[], blob: 'reserved', reject: {} as Record<string, string> };
  const services: DeliveryServices = {
    store,
    client: replicas.client(timing),
    committee: replicas.cluster.committee,
    pendingMessages: () => [],
    confirmedIndex: (_, index) => Promise.resolve(index),
    async ask({ kind }) {
      if (kind === 'blob' && chat.blob === 'gone') {
        throw rejection('no-such-blob');
      }
      return new Writer()
        .u8(158)
        .u64(0n)
        .option(chat.blob === 'posted' ? 5n : null, (to, index) => to.u64(index))
        .bytes();
    },
    async submit(operation) {
      const code = chat.reject[operation.kind];
      if (code !== undefined) {
        throw rejection(code);
      }
      return new Writer()
        .u8(30)
        .u64(BigInt(chat.operations.push(operation)))
        .u32(0)
        .u64(BigInt(EXPIRES_US))
        .bytes();
    },
  };
  const send = async (signal = new AbortController().signal) =>
    deliver(services, (await store.list())[0] as StoredUpload, signal, () => undefined);
  const kinds = () => chat.operations.map(({ kind }) => kind);
  const uploaded = () => replicas.requests.filter((request) => / PUT \d/.test(request));
  return { replicas, store, services, chat, send, kinds, uploaded };
}

async function assertPosted({ replicas, chat }: Awaited<ReturnType<typeof setUp>>, data = DATA): Promise<void> {
  const post = chat.operations.at(-1);
  assert.ok(post?.kind === 'post-blob');
  assert.deepEqual(
    post.blob.approvals.map(({ signature }) => toHex(signature)),
    [0, 1, 2].map((replica) => toHex(replicas.approval(post.blob.id, replica).subarray(-64))),
  );
  const content = decodeContent(toHex(post.content));
  assert.ok(content.kind === 'file' && content.file === post.blob.id && content.key !== undefined);
  const file = await new BlobReader(replicas.client(), content).download();
  assert.ok(Buffer.from(await file.arrayBuffer()).equals(data));
}

test('a file is reserved, uploaded once and posted, even if it is empty', async () => {
  const world = await setUp();
  const empty = await setUp({ ...FILE, data: new Blob([]), preview: new Uint8Array() });
  await Promise.all([world.send(), empty.send()]);
  assert.deepEqual(world.kinds(), ['reserve-blob', 'post-blob']);
  assert.deepEqual(world.uploaded(), ['0 PUT 0', '0 PUT 1', '0 PUT 2']);
  await assertPosted(world);
  await assertPosted(empty, new Uint8Array());
});

for (const lie of [
  'offline',
  'silent',
  'denies',
  'disk full',
  'unreadable status',
  'endless response',
  'discards',
  'fakes progress',
  'withholds approvals',
  'duplicate approvals',
  'foreign approvals',
  'forged approvals',
] satisfies Lie[]) {
  test(`an upload ends with valid approvals although the first replica fails: ${lie}`, async () => {
    const world = await setUp();
    world.replicas.lies = { 0: lie };
    await world.send();
    await assertPosted(world);
  });
}

/** Like `setUp`, but the replicas accept pieces, and no deadline for a chunk can pass. */
async function setUpWithPieces() {
  const world = await setUp(FILE, { putMs: 3_600_000 });
  world.replicas.acceptsPieces = true;
  return world;
}

for (const lie of [undefined, 'disk full', 'discards'] as const) {
  test(`a file arrives intact in pieces, where the first replica's fault is: ${lie ?? 'none'}`, async () => {
    const world = await setUpWithPieces();
    world.replicas.lies = lie === undefined ? {} : { 0: lie };
    await world.send();
    assert.ok(world.replicas.requests.includes(`${lie === undefined ? 0 : 1} PUT pieces`));
    await assertPosted(world);
  });
}

for (const status of [400, 409]) {
  test(`a chunk is sent whole to the same replica if that refuses a piece with status ${status}`, async () => {
    const world = await setUpWithPieces();
    world.replicas.pieceRefusal = status;
    world.replicas.onRequest = () => world.replicas.partial.clear();
    await world.send();
    assert.deepEqual(world.uploaded().sort(), ['0 PUT 0', '0 PUT 1', '0 PUT 2']);
    await assertPosted(world);
  });
}

test('no piece is sent before a pending message has ended', async (context) => {
  const world = await setUpWithPieces();
  context.mock.method(Date, 'now', () => 1_000);
  const piecesSent = () => world.replicas.requests.filter((request) => request.endsWith('pieces')).length;
  let end = undefined as Promise<unknown> | undefined;
  let piecesBefore = NaN;
  world.services.pendingMessages = () => [
    { sentAtMs: 1_000, end: (end ??= setImmediate().then(() => (piecesBefore = piecesSent()))) },
  ];
  await world.send();
  assert.equal(piecesBefore, 0);
  await assertPosted(world);
});

test('no piece follows a cancellation', async () => {
  const { send, replicas, kinds } = await setUpWithPieces();
  const controller = new AbortController();
  replicas.onRequest = (request) => request === '0 PUT pieces' && controller.abort();
  await assert.rejects(send(controller.signal), { name: 'AbortError' });
  assert.deepEqual([kinds(), replicas.requests.filter((request) => request.endsWith('pieces')).length], [['reserve-blob'], 1]);
});

test('withheld approvals are fetched from the other replicas, without waiting for the deadline', async () => {
  const world = await setUp(FILE, { approvalsMs: 3_600_000, pollOthersMs: 1 });
  world.replicas.lies = { 0: 'withholds approvals' };
  await world.send();
  assert.equal(world.uploaded().length, 3);
});

test('approvals of an earlier committee are discarded', async () => {
  const replicas = new BlobReplicas();
  const id = '00'.repeat(44);
  const committee = { ...replicas.cluster.committee };
  const approvals = new Approvals(id, committee);
  const encoded = [2, 0, 1].map((replica) => replicas.approval(id, replica));
  await approvals.add(encoded);
  assert.deepEqual(
    approvals.quorum()?.map(({ replica }) => replica),
    [0, 1, 2],
  );
  Object.assign(committee, { epoch: 1n, replicaDomain: makeCluster('next').committee.replicaDomain });
  assert.equal(approvals.quorum(), null);
  await approvals.add(encoded);
  assert.equal(approvals.quorum(), null);
});

test('an interrupted upload keeps its reservation and sends only the missing chunks', async () => {
  const world = await setUp();
  world.replicas.onRequest = (request) => {
    if (request === '0 PUT 0') {
      world.replicas.lies = { 0: 'offline', 1: 'offline', 2: 'offline', 3: 'offline' };
    }
  };
  await assert.rejects(world.send(), isTemporary);
  world.replicas.lies = {};
  world.replicas.requests.length = 0;
  await world.send();
  assert.deepEqual(
    [world.kinds(), world.uploaded()],
    [
      ['reserve-blob', 'post-blob'],
      ['0 PUT 1', '0 PUT 2'],
    ],
  );
  await assertPosted(world);
});

test('a message is never posted twice, but an expired reservation is renewed', async () => {
  const world = await setUp();
  await world.send();
  world.chat.blob = 'posted';
  await world.send();
  world.chat.blob = 'gone';
  await assert.rejects(world.send(), /may have been sent and deleted/);
  assert.deepEqual(world.kinds(), ['reserve-blob', 'post-blob']);
  // The user chooses to try again.
  const [upload] = await world.store.list();
  await world.store.update(upload?.id ?? '', () => ({ isSubmitted: false }));
  await world.send();
  assert.deepEqual(world.kinds().slice(2), ['reserve-blob', 'post-blob']);
  await assertPosted(world);
});

test('two tabs that send the same file use one reservation', async () => {
  const { send, chat } = await setUp();
  await Promise.all([send(), send()]);
  assert.equal(new Set(chat.operations.flatMap((one) => (one.kind === 'post-blob' ? one.blob.id : []))).size, 1);
});

test('full quotas, full disks and lost permissions are permanent, and outdated approvals are not', async () => {
  const { send, chat, replicas, uploaded } = await setUp();
  for (const code of ['storage-full', 'storage-share-full', 'too-many', 'muted']) {
    chat.reject = { 'reserve-blob': code };
    await assert.rejects(send(), new PermanentError(`rejected with ${code}`));
  }
  assert.deepEqual(uploaded(), []);
  chat.reject = {};
  replicas.lies = { 0: 'disk full', 1: 'disk full', 2: 'offline', 3: 'offline' };
  await assert.rejects(send(), (error) => error instanceof PermanentError && /disks are full/.test(error.message));
  chat.reject = { 'post-blob': 'bad-approvals' };
  replicas.lies = {};
  await assert.rejects(send(), isTemporary);
  chat.reject = { 'post-blob': 'not-a-member' };
  await assert.rejects(send(), PermanentError);
});

test('a cancelled upload is not posted', async () => {
  const { send, replicas, kinds, uploaded } = await setUp();
  const controller = new AbortController();
  replicas.onRequest = (request) => request === '0 PUT 1' && controller.abort();
  await assert.rejects(send(controller.signal), { name: 'AbortError' });
  assert.deepEqual([kinds(), uploaded()], [['reserve-blob'], ['0 PUT 0', '0 PUT 1']]);
});

test('a reservation is released even if the first request loses its nonce', async () => {
  const { services, store, chat, kinds } = await setUp();
  const [upload] = (await store.list()) as [StoredUpload];
  chat.reject = { 'drop-file': 'nonce-reused' };
  const released = release(services, upload, new Uint8Array(32));
  chat.reject = {};
  await released;
  assert.deepEqual(kinds(), ['drop-file']);
});

test('deleting an upload deletes its chunks and no others', async () => {
  const { store } = await setUp();
  await store.add('attic', FILE, false);
  const [first, second] = (await store.list()) as [StoredUpload, StoredUpload];
  await store.delete(first.id);
  await store.deleteAbandoned();
  assert.deepEqual(await store.list(), [second]);
  assert.deepEqual([await store.chunk(first.id, 2), (await store.chunk(second.id, 0))?.length], [undefined, 256 * 1024]);
});
