/** Fetches the machines' signed profiles, and keeps them so that an offline machine has a name. */

import type { Replicas } from 'outvote-client/core';
import { toHex } from 'outvote-client/encoding';
import { type Committee, keysOf } from 'outvote-client/verify';
import { type Profiles, storedProfiles, storeProfiles, withProfiles } from '../lib/committee/profiles.ts';

/** While a profile is missing, the pause between attempts doubles from the first to the second. */
const RETRY_MS = [2_000, 1_800_000] as const;

export class KnownProfiles {
  all = $state.raw<Profiles>({});
  readonly #replicas: Replicas;
  readonly #committee: Committee;
  #retry: ReturnType<typeof setTimeout> | undefined;

  constructor(replicas: Replicas, committee: Committee) {
    this.#replicas = replicas;
    this.#committee = committee;
    this.all = storedProfiles(toHex(committee.cluster));
  }

  /** Asks one replica after the other until every member's profile is known. */
  async refresh(pauseMs: number = RETRY_MS[0]): Promise<void> {
    clearTimeout(this.#retry);
    for (const origin of [...this.#replicas.origins]) {
      const response = await this.#replicas.getFrom(origin, '/api/v1/profiles').catch(() => null);
      this.all = await withProfiles(() => this.all, response, this.#committee);
      storeProfiles(toHex(this.#committee.cluster), this.all);
      if (response !== null && keysOf(this.#committee).every((key) => key in this.all)) {
        return;
      }
    }
    clearTimeout(this.#retry);
    this.#retry = setTimeout(() => void this.refresh(Math.min(2 * pauseMs, RETRY_MS[1])), pauseMs);
  }
}
