/**
 * A cluster in which every replica lies to one browser. The real replicas answer, the test changes
 * the response, and it is signed again with the consensus keys of all replicas.
 */

import { expect, type Page, type Route } from '@playwright/test';
import { areEqual, bytesOf, Reader } from 'outvote-client/encoding';
import { readAnswer } from 'outvote-client/test-support/protocol';
import type { TestCluster } from 'outvote-client/test-support/cluster';
import { MAX_MEMBERS } from 'outvote-client/verify';
import type { Demo } from './demo.ts';
import { allReplicas, operationIn } from './sealed.ts';
import { binaryOf, signAnswer } from './signed.ts';

/** The numbers of the chat's queries, as in `ChatQuestion`. */
export const QUERY = {
  identity: 5,
  identityByName: 6,
  myRooms: 10,
  entries: 11,
  people: 12,
  directory: 13,
  summary: 15,
  devices: 20,
  myDevices: 21,
  offer: 22,
  seals: 24,
  roster: 25,
  rotations: 26,
  sharedKeys: 27,
  keyRequests: 28,
} as const;

const SIGNED = 9;
const MAX_BYTES = 1 << 20;

/** A query without its signature. `bytes` starts with `kind`. */
export type Query = { kind: number; bytes: Buffer };
/** Returns the encoded `ChatAnswer` that replaces the true one, or `undefined` for the truth. */
export type Lie = (query: Query, response: Buffer) => Uint8Array | undefined | Promise<Uint8Array | undefined>;

function unsigned(query: Uint8Array): Query {
  const bytes = Buffer.from(query[0] === SIGNED ? new Reader(query.subarray(1 + 32 + 8)).blob(MAX_BYTES) : query);
  return { kind: bytes[0] ?? -1, bytes };
}

/** Returns the bytes with every occurrence of `from` replaced by `to`. */
export function replaced(bytes: Uint8Array, from: Uint8Array, to: Uint8Array): Buffer {
  const text = (some: Uint8Array) => Buffer.from(some).toString('latin1');
  return Buffer.from(text(bytes).split(text(from)).join(text(to)), 'latin1');
}

export class LyingReplicas {
  readonly #cluster: TestCluster;
  /** The encoded operations that the browser has submitted, repetitions included. */
  readonly operations: Buffer[] = [];
  /** Every query, response and submitted request that has passed. */
  readonly #traffic: Buffer[] = [];
  #lie: Lie | null = null;
  #altered = 0;

  private constructor(cluster: TestCluster) {
    this.#cluster = cluster;
  }

  /** Stands between the demo and all tabs of this browser, and tells the truth until `lie`. */
  static async inFrontOf(demo: Demo, page: Page): Promise<LyingReplicas> {
    const replicas = new LyingReplicas(await allReplicas(demo));
    // The browser may close while a response is on its way.
    await page.context().route('**/api/v1/answers?*', (route) => replicas.#answer(route).catch(() => undefined));
    page.context().on('request', (request) => {
      const operation = operationIn(request);
      if (operation !== null) {
        replicas.operations.push(Buffer.from(operation));
        replicas.#traffic.push(Buffer.from(operation));
      }
    });
    return replicas;
  }

  /** From now on every replica changes its responses in this way. It replaces the previous lie. */
  lie(lie: Lie): void {
    this.#lie = lie;
    this.#altered = 0;
  }

  /** How many responses the present lie has changed. */
  get altered(): number {
    return this.#altered;
  }

  /** Ends the lie, and checks that it changed at least one response. */
  stopLying(): void {
    this.#lie = null;
    expect(this.#altered, 'responses that the lie changed').toBeGreaterThan(0);
  }

  /** Returns true if these bytes passed between any replica and the browser. */
  hasSeen(bytes: string | Uint8Array): boolean {
    return this.#traffic.some((one) => one.includes(typeof bytes === 'string' ? bytes : Buffer.from(bytes)));
  }

  async #answer(route: Route): Promise<void> {
    const query = bytesOf(new URL(route.request().url()).searchParams.get('question') ?? '');
    const response = await route.fetch().catch(() => null);
    if (response === null || !response.ok()) {
      return response === null ? route.abort() : route.fulfill({ response });
    }
    const reader = new Reader(new Uint8Array(await response.body()));
    const signatures = reader.list(MAX_MEMBERS, (one) => ({ replica: one.u16(), sequence: one.u64(), signature: one.fixed(64) }));
    const bytes = reader.rest();
    const truth = readAnswer(bytes);
    this.#traffic.push(Buffer.from(query), Buffer.from(bytes));
    const done = 'done' in truth ? await this.#lie?.(unsigned(query), Buffer.from(truth.done)) : undefined;
    if (done === undefined || ('done' in truth && areEqual(done, truth.done))) {
      return route.fulfill({ response });
    }
    this.#altered += 1;
    const sequence = Math.min(...signatures.map((one) => Number(one.sequence)));
    const everybody = this.#cluster.secrets.map((_, id) => id);
    const body = Buffer.from(binaryOf(signAnswer(this.#cluster, query, { done }, sequence, everybody)));
    return route.fulfill({ response, body });
  }
}
