/** Compares the histories of verified committees. `border.ts` verifies them. */

import { areEqual } from '../bytes.ts';
import type { Committee } from './committee.ts';

/** A proven committee and those before it, by their epochs. */
export function lineageOf(committee: Committee): Committee[] {
  return [...committee.past.map((ended) => ended.committee), committee];
}

/** One epoch has ended in two ways, and these of its members signed both. */
export type Fork = { committee: Committee; signedBoth: number[] };

/** H20: where two proven committees of one cluster have different pasts. */
export function forkOf(one: Committee, other: Committee): Fork | null {
  for (const [epoch, { committee, id, signers }] of one.past.entries()) {
    const second = other.past[epoch];
    if (second !== undefined && !areEqual(second.id, id)) {
      return { committee, signedBoth: signers.filter((signer) => second.signers.includes(signer)) };
    }
  }
  return null;
}
