/**
 * Updates the web app after a membership change. A change first shows up as signatures that
 * fail to verify, so no replica is accused of lying until the replicas have been asked for their
 * committees.
 */

import { baseUrl } from 'outvote-client/browser';
import {
  type Described,
  keepDescription,
  type Origin,
  originsIn,
  pin,
  reachableFrom,
  type Replicas,
  type Trust,
} from 'outvote-client/core';
import { count, field, type Json, type JsonObject } from 'outvote-client/encoding';
import { type Committee, type Fork, keysOf, NO_REPLICA_ID, placeIn } from 'outvote-client/verify';
import { confirmed, serves } from '../lib/committee/profiles.ts';
import { Pins } from '../lib/storage/scope.ts';
import { storeApp } from '../lib/browser/service-worker.ts';
import { KnownProfiles } from './profiles.svelte.ts';

/** The timeout for a replica's committee response, and the pause between rounds of requests. */
const TIMEOUT_MS = 1_500;
const PAUSE_MS = 250;
/**
 * The grace period after a membership change, in which messages signed before it may still arrive.
 */
const EPOCH_CHANGE_MS = 10_000;
/** The maximum number of accusations that can be waiting for a decision. */
const MAX_SUSPICIONS = 64;

type Suspicion = { origin: Origin; accuse: () => void };

export class CommitteeFollower {
  /**
   * A live view of the current committee, whose fields change with each membership change. Copy it
   * to get a snapshot.
   */
  readonly committee: Committee;
  /** A replica's description of the current committee. Its names and addresses are unsigned. */
  description: Json;
  readonly profiles: KnownProfiles;
  /** The description without the claims that the machines' own signatures do not confirm. */
  readonly confirmed: Json;
  readonly #trust: Trust;
  #crossedMs: number;
  readonly #suspicions = new Map<string, Suspicion>();
  #isLooking = false;
  readonly #replicas: Replicas;
  readonly #onEpochChange: (before: Committee) => void;

  constructor(description: Json, trust: Trust, onEpochChange: (before: Committee) => void) {
    this.description = $state.raw(description);
    const { committee, replicas } = trust;
    this.#crossedMs = Number(committee.past.at(-1)?.timeUs ?? 0n) / 1_000;
    this.#replicas = replicas;
    this.#onEpochChange = onEpochChange;
    this.#trust = trust;
    this.committee = committee;
    trust.onChange = (next, before) => this.#cross(next, before);
    this.profiles = new KnownProfiles(replicas, this.committee);
    this.confirmed = $derived(confirmed(this.description, this.committee, this.profiles.all, baseUrl()));
  }

  get fork(): Fork | null {
    return this.#trust.fork;
  }

  /** Whether it is proven that the machine at this page's address is no longer a member. */
  get hasLeft(): boolean {
    return field(this.confirmed, 'standing') === 'former';
  }

  /**
   * Returns true if this member has signed that it serves the address at which the web app contacts
   * it.
   */
  isAtOwnAddress(id: number): boolean {
    const url = this.#replicas.origins.find((origin) => origin.id === id)?.url ?? '';
    return serves(this.profiles.all[keysOf(this.committee)[id] ?? ''], url);
  }

  /** Handles an invalid response. The replica is accused unless a membership change explains it. */
  suspect(replica: number, reason: string, accuse: () => void): void {
    const origin = this.#replicas.origins.find(({ id }) => id === replica) ?? { id: replica, url: '' };
    if (this.#suspicions.size < MAX_SUSPICIONS) {
      this.#suspicions.set(`${replica} ${reason}`, { origin, accuse });
    }
    void this.#settle();
  }

  async #settle(): Promise<void> {
    if (this.#isLooking) {
      return;
    }
    this.#isLooking = true;
    while (this.#suspicions.size > 0) {
      const suspicions = [...this.#suspicions.values()];
      this.#suspicions.clear();
      const shown = await this.#trust.refresh(TIMEOUT_MS);
      const behind = shown.filter(({ committee }) => committee.epoch < this.committee.epoch).map(({ origin }) => origin);
      if (this.fork === null && Math.abs(Date.now() - this.#crossedMs) > EPOCH_CHANGE_MS) {
        suspicions.filter(({ origin }) => !behind.includes(origin)).forEach(({ accuse }) => accuse());
      }
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
    this.#isLooking = false;
  }

  #cross({ origin, description, committee }: Described, before: Committee): void {
    // A new replica may have taken over the address that served the web app, so prefer the ID that
    // it reports.
    const claimed = origin?.url === baseUrl() ? count(field(description, 'me')) : null;
    const me = claimed ?? placeIn(committee, before, Number(field(this.description, 'me')));
    const standing = me === NO_REPLICA_ID ? 'former' : 'member';
    this.description = { ...(description as JsonObject), me: BigInt(me), standing };
    this.#crossedMs = Date.now();
    this.#replicas.renumber([{ id: me, url: baseUrl() }, ...reachableFrom(baseUrl(), originsIn(description))]);
    try {
      const pins = new Pins(localStorage);
      pin(committee, pins);
      keepDescription(this.description, pins);
    } catch {
      // The pin could not be stored. The next visit reaches the same committee through the same
      // proofs.
    }
    void this.profiles.refresh();
    // The stored web app needs a content security policy that lists the new members.
    void storeApp();
    this.#onEpochChange(before);
  }
}
