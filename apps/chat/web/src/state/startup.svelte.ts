/** The startup sequence, from fetching and checking the committee to opening the chat. */

import { isOutage } from '../lib/client/outage.ts';
import { baseUrl } from 'outvote-client/browser';
import {
  checkPin,
  COMMITTEE,
  continueFrom,
  DESCRIPTION,
  HttpError,
  keepDescription,
  latestDescribed,
  type Origin,
  originsIn,
  otherLoopback,
  ownKey,
  type PinCheck,
  reachableFrom,
  replacePin,
  Replicas,
  UnreachableError,
} from 'outvote-client/core';
import { field, type Json, parseJson, toHex } from 'outvote-client/encoding';
import { type Committee, verifyCommitteeChain } from 'outvote-client/verify';
import { followHandover } from '../lib/committee/handover.ts';
import { Pins } from '../lib/storage/scope.ts';
import { isAppStorable } from '../lib/browser/service-worker.ts';
import { Chat } from './chat.svelte.ts';

/**
 * The timeout for fetching the committee from the serving replica, if no other replica is known.
 */
const START_MS = 20_000;
/** The delay before the replicas known from the last visit are also asked for the committee. */
const OTHERS_MS = 500;
/** While no replica responds, the delay before the user is told, and the pause between attempts. */
const SILENCE_MS = 3_000;
const RETRY_MS = 3_000;
/** How long the start waits for a busy service worker. Its changes are otherwise adopted later. */
const WORKER_MS = 1_000;
const CLUSTER = '/api/v1/cluster';
const pins = new Pins(localStorage);

const storedDescription = () => parseJson(pins.getItem(DESCRIPTION) ?? 'null');
/** The `localStorage` key of the note that a sign-out has not been completed. */
const signOutNote = ({ cluster }: Committee) => `outvote.signing-out.${toHex(cluster)}`;

/**
 * Returns the cluster description from the last visit, once another replica confirms its committee
 * or proves a later one.
 */
async function describedBefore(isWanted: () => boolean): Promise<Json> {
  await new Promise((resolve) => setTimeout(resolve, OTHERS_MS));
  const before = storedDescription();
  const others = new Replicas(
    isWanted() ? reachableFrom(baseUrl(), originsIn(before)).filter(({ url }) => url !== baseUrl()) : [],
  );
  return others.first(async (origin) => continueFrom(before, await others.getFrom(origin, CLUSTER), baseUrl()));
}

/**
 * Returns the serving replica's cluster description, or the stored one if that replica is slow or
 * offline.
 */
async function describe(): Promise<Json> {
  const own: Origin = { id: 0, url: baseUrl() };
  let isWanted = true;
  const asked = new Replicas([own]).getFrom(own, CLUSTER, START_MS);
  const description = await Promise.any([asked, describedBefore(() => isWanted)]).catch(() => asked);
  isWanted = false;
  return description;
}

async function enter(description: Json, committee: Committee, wasReset: boolean): Promise<Phase> {
  try {
    keepDescription(description, pins);
  } catch {
    // Without a stored description, the next visit has to wait for the serving replica.
  }
  const signingOut = signOutNote(committee);
  if (localStorage.getItem(signingOut) !== null) {
    await (await import('../lib/devices/wipe.ts')).finishWipe(signingOut);
  }
  if (isAppStorable() && globalThis.Notification?.permission === 'granted') {
    const adopted = import('../lib/push/shared-state.ts').then((push) => push.adoptWorkerChanges(toHex(committee.cluster)));
    await Promise.race([adopted.catch(() => undefined), new Promise((resolve) => setTimeout(resolve, WORKER_MS))]);
  }
  return { kind: 'ready', chat: await Chat.open(description, committee, wasReset) };
}

/** Opens the pinned committee's chat with its offline copy. Returns `null` if there is none. */
async function openOffline(connected: Promise<unknown>): Promise<Chat | null> {
  const description = storedDescription();
  // An inherited pin may belong to a chat below another path.
  if (!isAppStorable() || pins.isInherited || field(description, 'committee') !== pins.getItem(COMMITTEE)) {
    return null;
  }
  const committee = await verifyCommitteeChain(description);
  if (localStorage.getItem(signOutNote(committee)) !== null) {
    return null;
  }
  const cluster = toHex(committee.cluster);
  const [key, { hasOfflineCopy }] = await Promise.all([ownKey(cluster), import('./offline-copy.ts')]);
  return (await hasOfflineCopy(cluster, toHex(key.publicKey))) ? Chat.openOffline(description, committee, key, connected) : null;
}

export type Phase =
  | { kind: 'starting' }
  | { kind: 'failed'; reason: string }
  /** No replica responds. `description` is the one from the last visit. */
  | { kind: 'unreachable'; description: Json }
  | { kind: 'alarm'; change: PinCheck & { kind: 'changed' }; cluster: Json }
  /** The serving replica has not joined the committee yet. */
  | { kind: 'waiting'; description: Json; committee: Committee }
  | { kind: 'ready'; chat: Chat };

export class Startup {
  phase = $state.raw<Phase>({ kind: 'starting' });
  /** Counts the calls of `start`, so that only the latest one opens the chat. */
  #attempt = 0;

  async start(): Promise<void> {
    this.phase = { kind: 'starting' };
    try {
      const description = await this.#describeOrOpenOffline((this.#attempt += 1));
      if (description === undefined) {
        return;
      }
      this.phase = { kind: 'starting' };
      const [cluster, shown] = await latestDescribed(description, pins);
      if (this.#moveToOwnAddress(cluster)) {
        return;
      }
      if (field(cluster, 'standing') === 'newcomer') {
        this.phase = { kind: 'waiting', description: cluster, committee: shown };
        return;
      }
      const { isInherited } = pins;
      await followHandover(cluster, shown, pins);
      const isKnown = pins.getItem(COMMITTEE) !== null;
      const found = checkPin(cluster, pins, shown);
      if (found.kind === 'changed') {
        this.phase = { kind: 'alarm', change: found, cluster };
        return;
      }
      if (isInherited) {
        pins.adopt(toHex(shown.bytes));
      }
      this.phase = await enter(cluster, found.committee, isKnown && found.isNew);
    } catch (error) {
      this.phase = { kind: 'failed', reason: error instanceof Error ? error.message : String(error) };
    }
  }

  /**
   * Returns the cluster's description, or `undefined` if a later attempt has begun or the chat was
   * opened offline.
   */
  async #describeOrOpenOffline(attempt: number): Promise<Json | undefined> {
    let onSilence: () => void = () => undefined;
    const silence = new Promise<boolean>((resolve) => (onSilence = () => resolve(true)));
    const described = this.#waitForReplica(attempt, onSilence);
    if (await Promise.race([described.then(() => false), silence])) {
      const chat = await openOffline(described.catch(() => undefined)).catch(() => null);
      if (chat !== null) {
        this.phase = { kind: 'ready', chat };
        return undefined;
      }
      this.phase = { kind: 'unreachable', description: storedDescription() };
    }
    return described;
  }

  /**
   * Returns the cluster's description, or `undefined` if a later attempt has begun. A browser that
   * knows the cluster keeps trying while no replica responds, and calls `onSilence` meanwhile.
   */
  async #waitForReplica(attempt: number, onSilence: () => void): Promise<Json | undefined> {
    const isKnown = pins.getItem(DESCRIPTION) !== null;
    const report = () => {
      if (isKnown && attempt === this.#attempt) {
        onSilence();
      }
    };
    while (attempt === this.#attempt) {
      const silence = setTimeout(report, SILENCE_MS);
      try {
        const description = await describe();
        return attempt === this.#attempt ? description : undefined;
      } catch (error) {
        const isDown = error instanceof UnreachableError || (error instanceof HttpError && isOutage(error.status));
        if (attempt === this.#attempt && !(isKnown && isDown)) {
          throw error;
        }
        report();
      } finally {
        clearTimeout(silence);
      }
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
    return undefined;
  }

  /**
   * Redirects to the replica's own address if the user opened it under another loopback name, and
   * returns true if so. Other replicas respond only to the committee's own origins, and the browser
   * stores keys and the pinned committee per origin.
   */
  #moveToOwnAddress(cluster: Json): boolean {
    const me = Number(field(cluster, 'me') ?? -1);
    const own = originsIn(cluster).find((origin) => origin.id === me);
    const better = own === undefined ? null : otherLoopback(location.href, own.url);
    if (better !== null) {
      location.replace(better);
    }
    return better !== null;
  }

  /** Pins the changed committee and opens the chat, after the user has chosen to trust it. */
  async acceptChange(cluster: Json): Promise<void> {
    const committee = await verifyCommitteeChain(cluster);
    replacePin(cluster, pins);
    this.phase = await enter(cluster, committee, false);
  }
}
