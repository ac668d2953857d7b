/** Verifies committees, receipts and signatures without a connection. */

export { authorBytes, readRequestHead } from '../client/request.ts';
export { committeeIn, NO_REPLICA_ID, placeIn, verifyCommitteeChain } from '../committee/current-committee.ts';
export { attestedIn, keysOf } from '../verify/attestation.ts';
export { headerId, readHeader } from '../verify/bodies.ts';
export { type Committee, CommitteeError, decodeCommittee, type Ended, MAX_MEMBERS, sizes } from '../verify/committee.ts';
export { readCommitteeFields } from '../verify/committee-fields.ts';
export { digest } from '../verify/digest.ts';
export { isUsableKey, isValid } from '../verify/ed25519.ts';
export { NewerFormatError, ReceiptError } from '../verify/format.ts';
export { clustersBefore, lastBlockBefore, readHandover } from '../verify/handover.ts';
export { type Fork, lineageOf } from '../verify/lineage.ts';
export { type VerifiedReceipt, verifyReceipt } from '../verify/receipt.ts';
export { clientDomain, Kind, signingBytes } from '../verify/signing.ts';
export { checkStatement, type Statement } from '../verify/statement.ts';
