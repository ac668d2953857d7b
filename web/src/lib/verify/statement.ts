/** What a member says of itself, under its own signature. */

import { BorshError, Reader } from '../borsh.ts';
import { fromHex, toHex } from '../bytes.ts';
import { field, type Json } from '../json.ts';
import type { Committee } from './committee.ts';
import { digest } from './digest.ts';
import { isValid } from './ed25519.ts';
import { Kind, signingBytes } from './signing.ts';

const MOST_MEMBERS = 128;
const MOST_BEHAVIOUR_BYTES = 256;

export type Statement = {
  replica: number;
  /** What the asker chose, in hexadecimal: the statement was made after that. */
  challenge: string;
  /** By its own clock. */
  timeUs: number;
  executed: number;
  committed: number;
  view: number;
  mayVote: boolean;
  isSittingOut: boolean;
  isRepairing: boolean;
  isClockWrong: boolean;
  doClocksAgree: boolean;
  clockAheadUs: number | null;
  datedUs: number | null;
  /** The members that it has heard lately, itself included. */
  hears: number[];
  /** The members against which it says that it holds evidence. */
  accuses: number[];
  behaviour: string;
};

const number = (reader: Reader) => Number(reader.u64());
const members = (reader: Reader) => reader.list(MOST_MEMBERS, () => reader.u16());

function read(reader: Reader): Statement {
  const head = { replica: reader.u16(), challenge: toHex(reader.fixed(16)), timeUs: number(reader), executed: number(reader) };
  reader.u64(); // The block that it has locked.
  const [committed, view] = [number(reader), number(reader)];
  const duty = { mayVote: reader.bool(), isSittingOut: reader.bool(), isRepairing: reader.bool() };
  reader.bool(); // Whether its disk is stuck.
  return {
    ...head,
    committed,
    view,
    ...duty,
    isClockWrong: reader.bool(),
    doClocksAgree: reader.bool(),
    clockAheadUs: reader.option(() => Number(BigInt.asIntN(64, reader.u64()))),
    datedUs: reader.option(number),
    hears: members(reader),
    accuses: members(reader),
    behaviour: reader.string(MOST_BEHAVIOUR_BYTES),
  };
}

/**
 * `forged`: no member signed it, and who handed it on is at fault. `unreadable`: its signer is.
 * Any JSON may come.
 */
export async function checkStatement(json: Json, committee: Committee): Promise<Statement | 'forged' | 'unreadable'> {
  const [body, signature] = ['body', 'signature']
    .map((name) => field(json, name))
    .map((hex) => (typeof hex === 'string' ? fromHex(hex) : null));
  const member = body && body.length >= 2 ? committee.members[new Reader(body).u16()] : undefined;
  if (!body || !signature || member === undefined) {
    return 'forged';
  }
  if (!(await isValid(member.consensusKey, signingBytes(committee.replicaDomain, Kind.Statement, digest(body)), signature))) {
    return 'forged';
  }
  try {
    return read(new Reader(body));
  } catch (error) {
    if (error instanceof BorshError) {
      return 'unreadable';
    }
    throw error;
  }
}
