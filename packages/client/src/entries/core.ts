/** The client without the standard routes for reading, for applications that have their own. */

export { CoreClient, type CoreOptions, type Status } from '../core-client.ts';
export { type Freshness, type QueryClient, RejectedError } from '../client/query-client.ts';
export {
  HttpError,
  MAX_ANSWER_BYTES,
  type OnLie,
  type Origin,
  originsIn,
  otherLoopback,
  reachableFrom,
  Replicas,
  replicasOf,
  UnreachableError,
  webUrl,
} from '../client/replicas.ts';
export type { Signer } from '../client/request.ts';
export type { Outcome } from '../client/submit.ts';
export {
  checkPin,
  COMMITTEE,
  DESCRIPTION,
  keepDescription,
  latestDescribed,
  pin,
  type PinCheck,
  replacePin,
  type Store,
} from '../committee/pinned-committee.ts';
export { continueFrom } from '../committee/remembered-cluster.ts';
export { type Described, Trust } from '../committee/trust.ts';
export { batching } from '../sending/batching.ts';
export { collectOutbox, orphanOutbox, rewriteOutbox } from '../sending/moving.ts';
export type { QueuePolicy, SenderOptions } from '../sending/options.ts';
export { UnsendableError } from '../sending/queue.ts';
export { sendOnce } from '../sending/send-once.ts';
export type { Sender } from '../sending/sender.ts';
export { Submission, type SubmissionState } from '../sending/submission.ts';
export { carryKeys, nextKey, ownKey, type SigningKey } from '../storage/keys.ts';
export { makeNextKey, settleNextKey } from '../storage/next-key.ts';
