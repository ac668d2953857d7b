/** What tests of sealed rooms look at: replicas' folders, what a page hands in, and its keys. */

import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Page, Request } from '@playwright/test';
import { bytesOf, Reader, toHex } from 'outvote-client/encoding';
import { readRequestHead } from 'outvote-client/verify';
import { decodeWritten } from '../../src/lib/chat/operations.ts';
import { type KeyPair, pairOf } from '../../src/lib/encryption/hpke.ts';
import { committeeAt } from './client.ts';
import type { TestCluster } from 'outvote-client/test-support/cluster';
import type { Demo } from './demo.ts';

/** The layout of the log, from `crates/server/storage/src/log/sector.rs`. */
const SECTOR_BYTES = 512;
const SECTOR_HEADER_BYTES = 48;

/** The files of a demonstration's replicas. One may be deleted while they are listed. */
function replicaFiles({ home }: Pick<Demo, 'home'>): { name: string; bytes: Buffer }[] {
  const names = readdirSync(home, { recursive: true, encoding: 'utf8' }).filter((name) => /^replica/.test(name));
  return names.flatMap((name) => {
    try {
      return statSync(join(home, name)).isFile() ? { name, bytes: readFileSync(join(home, name)) } : [];
    } catch {
      return [];
    }
  });
}

/** Returns a log segment's records without the sectors' headers, which can split any text. */
function recordsIn(segment: Buffer): Buffer {
  const starts = Array.from({ length: Math.ceil(segment.length / SECTOR_BYTES) }, (_, sector) => sector * SECTOR_BYTES);
  return Buffer.concat(starts.map((start) => segment.subarray(start + SECTOR_HEADER_BYTES, start + SECTOR_BYTES)));
}

/** Returns those values that any replica has stored, as they are or in hexadecimal. */
export function foundIn(demo: Pick<Demo, 'home'>, wanted: readonly (string | Buffer)[]): (string | Buffer)[] {
  const files = replicaFiles(demo).map(({ name, bytes }) => (name.endsWith('.segment') ? recordsIn(bytes) : bytes));
  return wanted.filter((one) => files.some((bytes) => bytes.includes(one) || bytes.includes(Buffer.from(one).toString('hex'))));
}

/** The committee with its secrets: all replicas lie together, in what the test signs. */
export async function allReplicas(demo: Pick<Demo, 'url' | 'home'>): Promise<TestCluster> {
  const committee = await committeeAt(demo.url(0));
  const texts = replicaFiles(demo).flatMap(({ bytes }) => (bytes.length < 1_024 ? String(bytes) : []));
  const secretOf = (key: Uint8Array) =>
    /secret (\w+)/.exec(texts.find((text) => text.includes(`public ${toHex(key)}`)) ?? '')?.[1];
  return {
    committee,
    bytes: new Uint8Array(),
    secrets: committee.members.map(({ consensusKey }) => bytesOf(secretOf(consensusKey) ?? '')),
  };
}

/** Returns the operation that a page submits, or `null` for any other HTTP request. */
export function operationIn(request: Request): Uint8Array | null {
  if (!/\/api\/v1\/(submit|unconfirmed)$/.test(request.url()) || request.method() !== 'POST') {
    return null;
  }
  const reader = new Reader(bytesOf((request.postDataJSON() as { request: string }).request));
  readRequestHead(reader);
  reader.option(() => reader.fixed(96));
  reader.bool();
  return reader.blob(1 << 20);
}

/** Returns the content of the message that a page submits, in hexadecimal, or `null`. */
export function lineIn(request: Request): string | null {
  const operation = operationIn(request);
  const written = operation && decodeWritten(operation);
  return written && toHex(written.content);
}

/** Returns the room keys that this browser has, as pairs of rotation id and key. */
export function roomKeys(page: Page): Promise<[string, number[]][]> {
  return page.evaluate(async () => {
    const asked = <T>(request: IDBRequest<T>) => new Promise<T>((resolve) => (request.onsuccess = () => resolve(request.result)));
    const database = await asked(indexedDB.open('outvote'));
    const range = IDBKeyRange.bound('room-keys/', 'room-keys0');
    const rooms = await asked<Map<string, Uint8Array>[]>(database.transaction('keys').objectStore('keys').getAll(range));
    database.close();
    return rooms.flatMap((keys) => [...keys].map(([id, key]): [string, number[]] => [id, [...key]]));
  });
}

/** Returns the ids of all room keys that this browser has. */
export async function keyIds(page: Page): Promise<string[]> {
  return (await roomKeys(page)).map(([id]) => id);
}

/** Returns this browser's encryption key with its secret. */
export async function encryptionPair(page: Page): Promise<KeyPair> {
  const secret = await page.evaluate(async () => {
    const asked = <T>(request: IDBRequest<T>) => new Promise<T>((resolve) => (request.onsuccess = () => resolve(request.result)));
    const database = await asked(indexedDB.open('outvote'));
    const range = IDBKeyRange.bound('encryption/', 'encryption0');
    const all = await asked<{ secret: Uint8Array }[][]>(database.transaction('keys').objectStore('keys').getAll(range));
    database.close();
    return [...(all.flat().at(-1)?.secret ?? [])];
  });
  return pairOf(Uint8Array.from(secret));
}
