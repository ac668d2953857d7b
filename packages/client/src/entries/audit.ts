/** The checks that a page rarely needs, and can load on demand. */

export { rulesIn } from '../verify/committee-encoder.ts';
export { explanationOf } from '../verify/conclusion.ts';
export { followEpochChanges } from '../verify/epoch-change.ts';
export { checkEvidence, type EvidenceCheck } from '../verify/evidence.ts';
export { isSignedClaim, leads, leadsFromCluster } from '../verify/succession.ts';
