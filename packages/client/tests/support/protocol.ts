/** The internals with which the web app's tests play a replica, another client or another tab. */

export { Approvals, approvalStatement } from '../../src/blobs/approvals.ts';
export { TIMING } from '../../src/blobs/client.ts';
export { decodeManifest } from '../../src/blobs/manifest.ts';
export { QueryClient } from '../../src/client/query-client.ts';
export { signRequest } from '../../src/client/request.ts';
export { latestCommitteeOf } from '../../src/committee/current-committee.ts';
export { deliveryOf } from '../../src/sending/delivery.ts';
export { Outbox } from '../../src/sending/outbox.ts';
export { checkAnswer, provenBlock, readAnswer, signedDigest } from '../../src/verify/answer.ts';
export { attestationBytes } from '../../src/verify/attestation.ts';
export type { Member } from '../../src/verify/committee.ts';
export { readEpochChangeProof } from '../../src/verify/epoch-change.ts';
export type { Answer, OperationPart } from '../../src/verify/format.ts';
