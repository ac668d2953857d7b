/** Verifies the approvals with which replicas confirm that they have stored a blob. */

import { Reader, Writer } from '../encoding/borsh.ts';
import { bytesOf, concat, utf8 } from '../encoding/bytes.ts';
import type { Committee } from '../verify/committee.ts';
import { digest } from '../verify/digest.ts';
import { isValid } from '../verify/ed25519.ts';
import { Kind, signingBytes } from '../verify/signing.ts';

/** A replica's signed confirmation that it has stored a blob. */
export type BlobApproval = { replica: number; timeUs: bigint; signature: Uint8Array };

/** The size of an encoded `Signed<Approval>`: replica, time, statement and signature. */
const APPROVAL_BYTES = 2 + 8 + 32 + 64;

export const approvalStatement = (id: string) => digest(utf8('outvote blob'), bytesOf(id));

/** Encodes a quorum of approvals as a `BlobCertificate`. */
export function encodeCertificate(id: string, approvals: readonly BlobApproval[]): Uint8Array {
  return new Writer()
    .list(approvals, (writer, one) =>
      writer.u16(one.replica).u64(one.timeUs).fixed(approvalStatement(id), 32).fixed(one.signature, 64),
    )
    .bytes();
}

/** Collects one valid approval per member of the current committee. */
export class Approvals {
  readonly #statement: Uint8Array;
  readonly #committee: Committee;
  readonly #found = new Map<number, BlobApproval>();
  #epoch: bigint;

  constructor(id: string, committee: Committee) {
    this.#statement = approvalStatement(id);
    this.#committee = committee;
    this.#epoch = committee.epoch;
  }

  /** Returns a quorum of approvals in the order of their replicas, or `null` if there are fewer. */
  quorum(): BlobApproval[] | null {
    const { epoch, quorum } = this.#committee;
    const sorted = [...this.#found.values()].sort((a, b) => a.replica - b.replica);
    return epoch === this.#epoch && sorted.length >= quorum ? sorted.slice(0, quorum) : null;
  }

  /** Adds the encoded approvals, except for duplicate, foreign and forged ones. */
  async add(encoded: readonly Uint8Array[]): Promise<void> {
    const { epoch, members, replicaDomain, n } = this.#committee;
    if (epoch !== this.#epoch) {
      this.#found.clear();
      this.#epoch = epoch;
    }
    for (const bytes of encoded.slice(0, n).filter(({ length }) => length === APPROVAL_BYTES)) {
      const reader = new Reader(bytes);
      const replica = reader.u16();
      const timeUs = reader.u64();
      reader.fixed(32); // Skip the statement that the approval names.
      const signature = reader.fixed(64);
      const key = members[replica]?.consensusKey;
      // The signature is checked against this blob's statement, whichever one the approval names.
      const body = concat(new Writer().u16(replica).u64(timeUs).bytes(), this.#statement);
      const signed = signingBytes(replicaDomain, Kind.Approval, digest(body));
      if (key !== undefined && !this.#found.has(replica) && (await isValid(key, signed, signature)) && epoch === this.#epoch) {
        this.#found.set(replica, { replica, timeUs, signature });
      }
    }
  }
}
