/** Checks the blob formats against the vectors that the chat's Rust code writes. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { bytesOf, toHex } from 'outvote-client/encoding';
import { approvalStatement } from 'outvote-client/test-support/protocol';
import { digest } from 'outvote-client/verify';
import { BlobLayout } from '../../src/lib/blobs/layout.ts';
import { readBlob, readReserved, readStorage } from '../../src/lib/blobs/responses.ts';
import { decodeContent, encodeContent } from '../../src/lib/chat/content.ts';
import { transcript } from '../../src/lib/chat/export-format.ts';
import { decodeWritten, encodeOperation, encodeWritten } from '../../src/lib/chat/operations.ts';
import { encodeQuery } from '../../src/lib/chat/queries.ts';
import { Timeline } from '../../src/lib/chat/timeline.ts';
import { chunksOf, manifestOf, pattern } from '../support/blob-replicas.ts';

type Vectors = Record<'operations' | 'queries' | 'answers', { name: string; bytes: string }[]> & {
  id: string;
  approval_statement: string;
  content: string;
  streams: { key: string; length: number; stored_size: number; chunks: string[]; manifest_digest: string }[];
};
const vectors = JSON.parse(readFileSync('../vectors/blobs.json', 'utf8')) as Vectors;
const { id } = vectors;
const manifestDigest = bytesOf(id).subarray(-32);
const named = (list: 'operations' | 'queries' | 'answers', name: string) =>
  bytesOf(vectors[list].find((one) => one.name === name)?.bytes ?? '');

test('a blob’s message has the same fields and bytes as in Rust', () => {
  const content = {
    kind: 'file',
    file: id,
    key: '09'.repeat(32),
    size: 70_000,
    name: 'voice.m4a',
    media: 'audio/mp4',
    width: 640,
    height: 480,
    blob: { previewSize: 300, durationMs: 6_500, waveform: Uint8Array.of(0, 128, 255) },
    text: 'hi',
    reply: 7,
    originalTimeUs: null,
  } as const;
  assert.deepEqual(decodeContent(vectors.content), content);
  assert.deepEqual(decodeContent(`${vectors.content}ff`), content, 'a later version may add fields');
  assert.deepEqual(decodeContent(`${vectors.content}01030000006f616b`), { ...content, nick: 'oak' });
  assert.equal(decodeContent(vectors.content.slice(0, -2)).kind, 'unknown');
  assert.equal(toHex(encodeContent(content)), vectors.content);
  const withLevels = (length: number) => ({
    ...content,
    blob: { ...content.blob, waveform: Uint8Array.from({ length }, (_, at) => at) },
  });
  assert.deepEqual(decodeContent(toHex(encodeContent(withLevels(257)))), withLevels(256), 'a long waveform is cut');
  const timeline = new Timeline();
  const author = { author: 'Ada', key: '01'.repeat(32), timeUs: 0, notify: [], isHidden: false };
  timeline.take({ ...author, room: 'attic', index: 8, sequence: 1, position: 0, content: vectors.content });
  assert.match(transcript(timeline.items()), /Ada: \[voice message 0:07\] hi/);
});

test('blob operations, queries and responses have the same bytes as in Rust', () => {
  assert.deepEqual(
    encodeOperation({ kind: 'reserve-blob', room: 'attic', digest: manifestDigest, size: 73_744 }),
    named('operations', 'ReserveBlob'),
  );
  const post = decodeWritten(named('operations', 'PostBlob'));
  assert.ok(post?.blob !== undefined);
  assert.deepEqual([post.room, toHex(post.content), post.blob.id], ['attic', vectors.content, id]);
  assert.deepEqual(
    post.blob.approvals.map(({ replica }) => replica),
    [0, 1, 3],
  );
  assert.deepEqual(encodeWritten(post), named('operations', 'PostBlob'));
  assert.deepEqual(encodeQuery({ kind: 'blob', id }), named('queries', 'Blob'));
  assert.deepEqual(encodeQuery({ kind: 'storage' }), named('queries', 'Storage'));
  assert.deepEqual(readReserved(named('answers', 'BlobReserved'), manifestDigest), { id, expiresUs: 9 });
  assert.deepEqual(readBlob(named('answers', 'Blob')), { size: 73_744, index: 7 });
  assert.deepEqual(readStorage(named('answers', 'Storage')), { quota: 2, used: 1 });
  assert.equal(toHex(approvalStatement(id)), vectors.approval_statement);
});

test('padding, STREAM encryption and manifests give the same bytes as in Rust', async () => {
  assert.ok(vectors.streams.length > 0);
  for (const stream of vectors.streams) {
    const { key, length } = stream;
    const chunks = await chunksOf(pattern(length), key);
    assert.deepEqual(
      {
        key,
        length,
        stored_size: new BlobLayout(length, key).storedSize,
        chunks: chunks.map((chunk) => toHex(digest(chunk))),
        manifest_digest: toHex(digest(manifestOf(chunks))),
      },
      stream,
    );
  }
});
