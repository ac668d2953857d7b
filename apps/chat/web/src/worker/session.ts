/**
 * A short-lived chat client for the service worker, made of the same parts as the page's.
 *
 * The worker needs fresh statements from `f + 1` replicas before it reads, because it gets no later
 * chance to notice an outdated response.
 */

import { baseUrl } from 'outvote-client/browser';
import {
  continueFrom,
  CoreClient,
  ownKey,
  type Replicas,
  replicasOf,
  sendOnce,
  type SigningKey,
  Trust,
  UnreachableError,
} from 'outvote-client/core';
import { formatJson, type Json, parseJson, toHex } from 'outvote-client/encoding';
import { type Committee, type Statement, verifyCommitteeChain } from 'outvote-client/verify';
import { encodeOperation, type Operation } from '../lib/chat/operations.ts';
import { People } from '../lib/chat/people.ts';
import type { RoomInfo } from '../lib/chat/rooms.ts';
import { ChatSource } from '../lib/chat/source.ts';
import { CheckedLists } from '../lib/devices/checked-lists.ts';
import { RoomDecryptor } from '../lib/encryption/room-decryptor.ts';
import { clustersOf } from '../lib/committee/handover.ts';
import { MemoryStorage } from '../lib/storage/memory-storage.ts';
import { type SharedState, sharedState } from '../lib/push/shared-state.ts';
import { describeRejection } from '../lib/client/rejections.ts';
import { Statements } from '../lib/status/statements.ts';

/** How often the replicas are asked for statements. A phone's radio may need time to wake up. */
const SURVEYS = 3;
const COMMITTEE_MS = 1_500;

/** The worker has nobody to tell about a lie. The lying replica's response is still rejected. */
const onLie = () => undefined;

export class Session {
  readonly committee: Committee;
  readonly key: SigningKey;
  readonly me: string;
  readonly device: string;
  readonly replicas: Replicas;
  readonly source: ChatSource;
  readonly people: People;
  readonly lists: CheckedLists;
  readonly encryption: RoomDecryptor;
  readonly rooms = {
    list: [] as readonly RoomInfo[],
    info: (name: string): RoomInfo | undefined => this.rooms.list.find((room) => room.name === name),
    reopen: () => undefined,
  };
  readonly cluster = { currentBlock: () => Promise.resolve(this.source.mark) };
  readonly #client: CoreClient;
  readonly #statements: Statements;

  private constructor(state: SharedState, description: Json, committee: Committee, key: SigningKey) {
    this.committee = committee;
    this.key = key;
    this.me = state.person;
    this.device = state.device;
    this.replicas = replicasOf(description);
    this.#client = new CoreClient({ key, trust: new Trust(this.replicas, committee), onLie, describe: describeRejection });
    this.#statements = new Statements(this.replicas, committee, onLie);
    this.#statements.reached(state.block);
    const queryClient = this.#client.openQueries(this.#statements);
    this.source = new ChatSource(queryClient, key, committee.clientDomain, committee.demo);
    this.people = new People(this.source);
    this.lists = new CheckedLists(this.source, clustersOf(description, committee));
    this.encryption = this.source.opener = new RoomDecryptor(this);
    state.names.forEach((person) => this.people.noteName(person.key, person.name));
  }

  /** Returns a session that knows the current block. It follows membership changes in `state`. */
  static async open(state: SharedState): Promise<Session> {
    const key = await ownKey(state.cluster, false);
    if (toHex(key.publicKey) !== state.device) {
      throw new Error('this device’s key could not be read');
    }
    for (let tries = 0; tries < SURVEYS; tries += 1) {
      const description = parseJson(state.description);
      const session = new Session(state, description, await verifyCommitteeChain(description), key);
      if (await session.#survey()) {
        return session;
      }
      state.description = formatJson(await session.#latestDescription(description));
    }
    throw new UnreachableError('too few machines are responding');
  }

  get freshStatements(): Statement[] {
    return this.#statements.fresh();
  }

  reached({ sequence }: { sequence: bigint }): void {
    this.#statements.reached(Number(sequence));
  }

  /** Returns true once there are enough fresh statements to recognise an outdated response. */
  #survey(): Promise<boolean> {
    const { quorum, f } = this.committee;
    return new Promise((resolve, reject) => {
      const surveyed = this.#statements.survey((_, count) => count >= quorum && resolve(true));
      surveyed.then(() => resolve(this.#statements.present > f), reject);
    });
  }

  /** H20, H22: returns the description of the latest committee that the replicas can prove. */
  async #latestDescription(known: Json): Promise<Json> {
    const { trust } = this.#client;
    let latest = known;
    trust.onChange = ({ description }) => (latest = description);
    await trust.refresh(COMMITTEE_MS);
    if (trust.fork !== null) {
      throw new Error('the machines have signed conflicting membership changes');
    }
    return continueFrom(known, latest, baseUrl());
  }

  /** Submits an operation like another tab. If it gets no outcome, the page's next start will. */
  async send(operation: Operation): Promise<void> {
    const outcome = await sendOnce(this.#client, encodeOperation(operation));
    if (outcome.kind !== 'agreed') {
      throw new Error(outcome.reason);
    }
  }
}

/**
 * Runs `work` under the lock, with the page's items as the worker's `localStorage`. Afterwards it
 * saves what `work` has changed in them and in the state.
 */
export function withSharedState<T>(work: (state: SharedState) => Promise<T>): Promise<T> {
  return sharedState.locked(async (state) => {
    if (state === undefined) {
      throw new Error('the web app has stored nothing for push notifications');
    }
    const storage = Object.assign(new MemoryStorage(), state.items, state.changed);
    Object.assign(globalThis, { localStorage: storage });
    try {
      return await work(state);
    } finally {
      const changed = Object.entries(storage).filter(([name, value]) => value !== state.items[name]);
      // Full storage must not keep the notifications from being acknowledged.
      await sharedState.save({ ...state, changed: Object.fromEntries(changed) }).catch(() => undefined);
    }
  });
}
