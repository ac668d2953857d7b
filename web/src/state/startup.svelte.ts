/** From the first look at the committee to a chat that is ready. */

import { latestOf, placeIn, provenIn } from '../lib/borders.ts';
import { areEqual, toHex } from '../lib/bytes.ts';
import { followHandover } from '../lib/handover.ts';
import { home } from '../lib/home.ts';
import { type Json, type JsonObject, parseJson } from '../lib/json.ts';
import { checkPin, COMMITTEE, DESCRIPTION, keepDescription, type PinCheck, trust } from '../lib/pinned-committee.ts';
import { field, type Origin, originsIn, otherLoopback, reachableFrom, Replicas } from '../lib/replicas.ts';
import { Pins } from '../lib/scope.ts';
import type { Committee } from '../lib/verify/committee.ts';
import { Chat } from './chat.svelte.ts';

/** How long the page's own replica may take to show its committee, if no other one is known. */
const START_MS = 20_000;
/** After so long the replicas that this browser knows from its last visit are asked as well. */
const OTHERS_MS = 500;
const CLUSTER = '/api/v1/cluster';
const pins = new Pins(localStorage);

/** The description of the last visit, once another replica confirms that its committee holds. */
async function describedBefore(isWanted: () => boolean): Promise<Json> {
  await new Promise((resolve) => setTimeout(resolve, OTHERS_MS));
  const before = parseJson(pins.getItem(DESCRIPTION) ?? 'null');
  const others = new Replicas(isWanted() ? reachableFrom(home(), originsIn(before)).filter(({ url }) => url !== home()) : []);
  return others.first(async (origin) => {
    if (field(await others.getFrom(origin, CLUSTER), 'committee') !== field(before, 'committee')) {
      throw new Error('it has another committee');
    }
    return before;
  });
}

/** What the page's own replica says of the cluster, or said before if it is silent now. */
async function describe(): Promise<Json> {
  const own: Origin = { id: 0, url: home() };
  let isWanted = true;
  const asked = new Replicas([own]).getFrom(own, CLUSTER, START_MS);
  const description = await Promise.any([asked, describedBefore(() => isWanted)]).catch(() => asked);
  isWanted = false;
  return description;
}

/** H22: a browser never goes back. Its own replica may be behind what it knows. */
async function latest(description: Json): Promise<[Json, Committee]> {
  const shown = await provenIn(description);
  const pinned = pins.getItem(COMMITTEE);
  if (pinned !== null && pinned !== field(description, 'committee')) {
    try {
      const before = parseJson(pins.getItem(DESCRIPTION) ?? 'null');
      const known = await provenIn(before);
      if (field(before, 'committee') === pinned && areEqual(known.cluster, shown.cluster) && latestOf(shown, [known]) === known) {
        const me = BigInt(placeIn(known, shown, Number(field(description, 'me'))));
        return [{ ...(before as JsonObject), me }, known];
      }
    } catch {
      // Nothing sound was kept: the pinned committee alone decides.
    }
  }
  return [description, shown];
}

async function enter(description: Json, committee: Committee, isAnew: boolean): Promise<Phase> {
  try {
    keepDescription(description, pins);
  } catch {
    // The next visit waits for its own replica.
  }
  const signingOut = `outvote.signing-out.${toHex(committee.cluster)}`;
  if (localStorage.getItem(signingOut) !== null) {
    await (await import('../lib/devices/wipe.ts')).finishWipe(signingOut);
  }
  return { kind: 'ready', chat: await Chat.open(description, committee, isAnew) };
}

export type Phase =
  | { kind: 'starting' }
  | { kind: 'failed'; why: string }
  | { kind: 'alarm'; change: PinCheck & { kind: 'changed' }; cluster: Json }
  /** The page's own machine is no member yet. */
  | { kind: 'waiting'; description: Json; committee: Committee }
  | { kind: 'ready'; chat: Chat };

export class Startup {
  phase = $state.raw<Phase>({ kind: 'starting' });

  async start(): Promise<void> {
    this.phase = { kind: 'starting' };
    try {
      const [cluster, shown] = await latest(await describe());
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
      this.phase = { kind: 'failed', why: error instanceof Error ? error.message : String(error) };
    }
  }

  /**
   * A visitor who came by another name of this machine goes to the replica's own address: the other
   * replicas answer only the committee's own pages, and the browser keeps keys and the pinned
   * committee per address.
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

  /** The visitor trusts the changed committee. */
  async acceptChange(cluster: Json): Promise<void> {
    const committee = await provenIn(cluster);
    trust(cluster, pins);
    this.phase = await enter(cluster, committee, false);
  }
}
