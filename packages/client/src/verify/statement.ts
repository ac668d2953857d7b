/** Verifies status statements, in which a replica reports its own state under its signature. */

import { BorshError, Reader } from '../encoding/borsh.ts';
import { fromHex, toHex } from '../encoding/bytes.ts';
import { field, type Json } from '../encoding/json.ts';
import type { Committee } from './committee.ts';
import { digest } from './digest.ts';
import { isValid } from './ed25519.ts';
import { Kind, signingBytes } from './signing.ts';

const MAX_MEMBERS = 128;
const MAX_BEHAVIOUR_BYTES = 256;

export type Statement = {
  replica: number;
  /**
   * The client's random challenge in hexadecimal, which proves that the statement was made after it
   * was chosen.
   */
  challenge: string;
  /** The signing time according to the replica's own clock. */
  timeUs: number;
  executed: number;
  /** R9: the latest block that the replica has committed or voted to commit. */
  locked: number;
  committed: number;
  view: number;
  mayVote: boolean;
  isSittingOut: boolean;
  isRepairing: boolean;
  isClockWrong: boolean;
  doClocksAgree: boolean;
  clockAheadUs: number | null;
  datedUs: number | null;
  /** The members from which the replica has recently received messages, including itself. */
  hears: number[];
  /** The members against which the replica claims to have evidence. */
  accuses: number[];
  behaviour: string;
};

const number = (reader: Reader) => Number(reader.u64());
const members = (reader: Reader) => reader.list(MAX_MEMBERS, () => reader.u16());

function read(reader: Reader): Statement {
  const head = { replica: reader.u16(), challenge: toHex(reader.fixed(16)), timeUs: number(reader), executed: number(reader) };
  const locked = number(reader);
  const committed = number(reader);
  const view = number(reader);
  const voting = { mayVote: reader.bool(), isSittingOut: reader.bool(), isRepairing: reader.bool() };
  reader.bool(); // Skip the flag that reports a stalled disk.
  return {
    ...head,
    locked,
    committed,
    view,
    ...voting,
    isClockWrong: reader.bool(),
    doClocksAgree: reader.bool(),
    clockAheadUs: reader.option(() => Number(BigInt.asIntN(64, reader.u64()))),
    datedUs: reader.option(number),
    hears: members(reader),
    accuses: members(reader),
    behaviour: reader.string(MAX_BEHAVIOUR_BYTES),
  };
}

/**
 * Verifies and decodes a statement from untrusted JSON. `forged` means that no member signed it,
 * which is the relaying replica's fault. `unreadable` means that its signer sent malformed data.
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
