/** The package's main entry point. The others are in `entries/`. */

export { type BlobDescription, describeBlob } from './application/blobs.ts';
export type {
  ByteClient,
  CallOptions,
  Client,
  ConnectBytesOptions,
  ConnectOptions,
  Pending,
  Settled,
} from './application/api.ts';
export { connectBytes } from './application/client.ts';
export { ApplicationError, KeyUnreadableError, OutcomeUnknownError, TypesChangedError } from './application/errors.ts';
export type { Status } from './core-client.ts';
export { connect } from './application/typed-client.ts';
export { RejectedError } from './client/query-client.ts';
export { UnreachableError } from './client/replicas.ts';
export { CodecError } from './codec-errors.ts';
export { type App, decode, encode, type Values } from './codec.ts';
