/** The work that both programs do. Each load has a fixed size, and checks its result. */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { BLOB_CHUNK_BYTES, chunkDigest, encodeManifest } from 'outvote-client/blobs';
import { digest } from 'outvote-client/verify';
import { readReserved } from '../../../src/lib/blobs/responses.ts';
import { contentOfText } from '../../../src/lib/chat/content.ts';
import type { Cluster, Network } from './cluster.ts';
import { WebUser } from './web-user.ts';

const USERS = 8;
const MESSAGES_PER_USER = 25;
const PAGES_PER_USER = 40;
/** The number of messages that the web app reads at a time. */
const PAGE = 100;
const FILE_BYTES = 8 << 20;
const HISTORY_MESSAGES = 10_000;
const QUORUM = 3;

/** Runs a load once. Only the work that it passes to `timed` is measured. */
export type Round = (timed: (work: () => Promise<unknown>) => Promise<void>) => Promise<void>;
/** Prepares a cluster for a load. */
export type Load = (cluster: Cluster) => Promise<Round>;

const times = <T>(length: number, make: (at: number) => T) => Array.from({ length }, (_, at) => make(at));
const textOf = (at: number) => `Message ${at} is about as long as a sentence in a chat.`;
const joinUsers = (cluster: Cluster, name: string) => Promise.all(times(USERS, (at) => WebUser.join(cluster, `${name}${at}`)));

async function fillRoom(cluster: Cluster, room: string, flags: string[], count: number): Promise<void> {
  await writeFile(join(cluster.folder, '2026-01-01.log'), times(count, (at) => `[10:00] <ada> ${textOf(at)}\n`).join(''));
  await cluster.chat('import', '2026-01-01.log', '--room', room, ...flags, '--yes');
}

/** Signs every user's requests. The returned function sends them, one at a time for each user. */
async function signAll(
  users: WebUser[],
  count: number,
  sign: (user: WebUser, at: number) => Promise<string>,
  send: (user: WebUser, signed: string) => Promise<unknown>,
): Promise<() => Promise<unknown>> {
  const requests = await Promise.all(users.map((user) => Promise.all(times(count, (at) => sign(user, at)))));
  const sendAll = async (user: WebUser, at: number) => {
    for (const signed of requests[at] ?? []) {
      await send(user, signed);
    }
  };
  return () => Promise.all(users.map(sendAll));
}

const sendMessages: Load = async (cluster) => {
  const users = await joinUsers(cluster, 'writer');
  const sign = (user: WebUser, at: number) =>
    user.signOperation({ kind: 'post-content', room: 'lobby', notify: [], content: contentOfText(textOf(at)) });
  return async (timed) => {
    const streams = await Promise.all(users.map((user) => user.listen()));
    await timed(await signAll(users, MESSAGES_PER_USER, sign, (user, body) => user.submit(body)));
    streams.forEach((stream) => stream.destroy());
  };
};

const readPages: Load = async (cluster) => {
  const users = await joinUsers(cluster, 'reader');
  await fillRoom(cluster, 'pages', ['--public'], PAGES_PER_USER * PAGE);
  const sign = (user: WebUser, at: number) =>
    user.signQuery({ kind: 'entries', room: 'pages', before: (at + 1) * PAGE, limit: PAGE });
  const read = async (user: WebUser, query: string) => {
    const { answer } = await user.json<{ answer: string }>(`answers?question=${query}&from=0`);
    assert(answer.length > 2 * PAGE * textOf(0).length, 'a response does not contain a whole page');
  };
  return async (timed) => timed(await signAll(users, PAGES_PER_USER, sign, read));
};

const transferWebFile: Load = async (cluster) => {
  const user = await WebUser.join(cluster, 'uploader');
  return async (timed) => {
    const chunks = times(FILE_BYTES / BLOB_CHUNK_BYTES, () => randomBytes(BLOB_CHUNK_BYTES));
    const manifest = encodeManifest({ size: FILE_BYTES, digests: await Promise.all(chunks.map(chunkDigest)) });
    const reserve = await user.signOperation({ kind: 'reserve-blob', room: 'lobby', digest: digest(manifest), size: FILE_BYTES });
    const { id } = readReserved(await user.submit(reserve), digest(manifest));
    const headers = { authorization: `Query ${await user.signQuery({ kind: 'blob', id })}` };
    await timed(async () => {
      for (const [part, body] of [['manifest', manifest] as const, ...chunks.entries()]) {
        await user.bytes(`blobs/${id}/${part}`, { method: 'PUT', headers, body });
      }
      const deadline = AbortSignal.timeout(60_000);
      while ((await user.json<{ approvals: string[] }>(`blobs/${id}/status`, { headers })).approvals.length < QUORUM) {
        await setTimeout(20, undefined, { signal: deadline });
      }
      for (const [number, chunk] of chunks.entries()) {
        assert(chunk.equals(await user.bytes(`blobs/${id}/${number}`, { headers })), 'a downloaded chunk differs');
      }
    });
  };
};

const transferFile: Load = async (cluster) => {
  await cluster.chat('create', 'files');
  const sent = join(cluster.folder, 'sent');
  const fetched = join(cluster.folder, 'fetched');
  return async (timed) => {
    const bytes = randomBytes(FILE_BYTES);
    await writeFile(sent, bytes);
    await timed(async () => {
      const { index } = JSON.parse(await cluster.chat('send', 'files', '--file', sent, '--output', 'json')) as { index: number };
      await cluster.chat('fetch', 'files', String(index), '-o', fetched);
    });
    assert(bytes.equals(await readFile(fetched)), 'the downloaded file differs');
    await rm(fetched);
  };
};

function printHistory(room: string, flags: string[]): Load {
  return async (cluster) => {
    await fillRoom(cluster, room, flags, HISTORY_MESSAGES);
    return (timed) =>
      timed(async () => {
        const text = await cluster.chat('history', room, '--limit', String(HISTORY_MESSAGES));
        assert(text.includes(textOf(0)) && text.includes(textOf(HISTORY_MESSAGES - 1)), 'the history is incomplete');
      });
  };
}

export const LOADS: readonly { name: string; network: Network; load: Load }[] = [
  { name: 'HTTPS, send messages', network: 'https', load: sendMessages },
  { name: 'HTTPS, read messages', network: 'https', load: readPages },
  { name: 'HTTPS, file', network: 'https', load: transferWebFile },
  { name: '`chat history`, public room', network: 'https', load: printHistory('public', ['--public']) },
  { name: '`chat history`, encrypted room', network: 'https', load: printHistory('encrypted', []) },
  { name: 'NAT direct, send messages', network: 'direct', load: sendMessages },
  { name: 'NAT direct, file', network: 'direct', load: transferFile },
  { name: 'NAT relayed, send messages', network: 'relayed', load: sendMessages },
];
