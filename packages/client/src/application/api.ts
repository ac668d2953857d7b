/** The types of the public client. */

import type { App, Values } from '../codec.ts';
import type { Status } from '../core-client.ts';

export type ConnectOptions<V extends Values> = ConnectBytesOptions & {
  /** The export of the module that `my-app generate typescript` writes. */
  app: App<V>;
};

export type ConnectBytesOptions = {
  /** The trust anchor: the cluster ID, or the digest of a later committee, in hexadecimal. */
  cluster: string;
  /** The replicas' web addresses. A page defaults to its own server and the members' addresses. */
  gateways?: readonly string[];
  /**
   * The user's secret key of 32 random bytes, which several devices can use at the same time. The
   * application must identify users by `Context::author`. A browser creates a key by default.
   */
  userKey?: Uint8Array;
  /** How often a watch checks that its gateway has withheld nothing. The default is 10,000. */
  checkMs?: number;
};

export type CallOptions = { signal?: AbortSignal };

/** A command without a result. */
export type Pending<V extends Values = Values> = {
  /** Identifies the command for as long as this client is open. */
  id: number;
  /** This is `undefined` if an earlier visit stored a command that the types no longer describe. */
  command: V['command'] | undefined;
};

/** A command with the value that `execute` returns for it, or the error that `execute` throws. */
export type Settled<V extends Values = Values> = Pending<V> & ({ output: V['output'] } | { error: Error });

export type ByteValues = Record<keyof Values, Uint8Array>;
/** A client whose commands, queries and results are the bytes that a raw `Application` sees. */
export type ByteClient = Client<ByteValues>;

/** A connection to a cluster. Enough replicas have signed every value that it returns. */
export type Client<V extends Values = Values> = {
  /** The user's key in hexadecimal, which the application sees as the author and the caller. */
  readonly publicKey: string;
  /** False if the key is lost when the tab or the process ends. */
  readonly isKeyPersistent: boolean;
  /**
   * Executes a command at most once, and retries until it has a receipt. If `signal` aborts after
   * the command was stored, this throws `OutcomeUnknownError` and the delivery continues.
   */
  execute(command: V['command'], options?: CallOptions): Promise<V['output']>;
  /**
   * Reads the state. The response provably reflects everything that this client has completed or
   * read, but may miss the most recent commands of others. Without a `signal`, this throws
   * `UnreachableError` after 30 seconds.
   */
  queryStale(query: V['query'], options?: CallOptions): Promise<V['response']>;
  /**
   * Like `queryStale`, but the response provably reflects every command that anybody had completed
   * before the call. It costs another round trip.
   */
  queryLatest(query: V['query'], options?: CallOptions): Promise<V['response']>;
  /**
   * Reports the current response and then each changed one, until you call the returned function.
   * A rejection goes to `onError`, which defaults to `console.error`, and does not end the watch.
   */
  watch(query: V['query'], onResponse: (response: V['response']) => void, onError?: (error: Error) => void): () => void;
  /** Uploads a reserved blob, and returns its certificate. `access` is passed to `may_access`. */
  uploadBlob(id: string, data: Blob, access: V['query'], options?: CallOptions): Promise<Uint8Array>;
  /** Downloads a blob, and verifies it against its ID. */
  downloadBlob(id: string, access: V['query'], options?: CallOptions): Promise<Uint8Array<ArrayBuffer>>;
  /** Whether the replicas responded at the latest attempt. */
  readonly status: Status;
  /** Tests the connection regularly and reports changes, until you call the returned function. */
  onStatus(listener: (status: Status) => void): () => void;
  /** Returns the commands without a result, oldest first, including those from earlier visits. */
  pending(): Pending<V>[];
  /** Reports the result of each pending command, until you call the returned function. */
  onSettled(listener: (settled: Settled<V>) => void): () => void;
  /** Ends all calls and watches. A browser sends its unconfirmed commands on the next visit. */
  close(): void;
};
