/** Adds an application's generated types to the client on bytes. */

import { RejectedError } from '../client/query-client.ts';
import { CodecError, UnsupportedTypeError } from '../codec-errors.ts';
import { type App, decode, encode, type Values } from '../codec.ts';
import { bytesOf, concat, utf8 } from '../encoding/bytes.ts';
import type { ByteClient, Client, ConnectOptions } from './api.ts';
import { connectBytes } from './client.ts';
import { ApplicationError, TypesChangedError } from './errors.ts';

/** Returns the first bytes of each query. This mirrors `crates/sdk/src/query_version.rs`. */
function labelOf({ queryVersion = 1 }: App): Uint8Array {
  const version = Uint8Array.of(queryVersion & 0xff, queryVersion >> 8);
  return queryVersion > 1 ? concat(new Uint8Array(5).fill(0xff), utf8('outvote-query/1'), version) : new Uint8Array();
}

/** The replicas have signed these bytes, so if they do not decode, this client's types differ. */
function decodeResult<V extends Values, P extends keyof Values>(app: App<V>, part: P, bytes: Uint8Array): V[P] {
  try {
    return decode(app, part, bytes);
  } catch (error) {
    throw error instanceof CodecError && !(error instanceof UnsupportedTypeError) ? new TypesChangedError(error.message) : error;
  }
}

/** Connects to the cluster with this ID. No gateway has to be trusted for correct results. */
export async function connect<V extends Values>(options: ConnectOptions<V>): Promise<Client<V>> {
  if (typeof options.app?.command === 'undefined') {
    throw new TypeError('app must be the export of the module that the command `generate typescript` writes');
  }
  return withTypes(options.app, await connectBytes(options));
}

function attempt<T>(work: () => T): { output: T } | { error: Error } {
  try {
    return { output: work() };
  } catch (error) {
    return { error: error as Error };
  }
}

export function withTypes<V extends Values>(app: App<V>, client: ByteClient): Client<V> {
  // A result's first byte says whether it is a command's output or a query's response.
  const resultOf = <P extends 'output' | 'response'>(part: P, bytes: Uint8Array): V[P] => {
    if (bytes[0] !== (part === 'output' ? 0 : 1)) {
      throw new CodecError(`the result is not a typed application's ${part}`);
    }
    return decodeResult(app, part, bytes.subarray(1));
  };
  const errorOf = (error: Error): Error => {
    if (error instanceof RejectedError && error.code === 'types-changed') {
      return new TypesChangedError('the replicas have another QUERY_VERSION');
    } else if (!(error instanceof RejectedError && error.code === 'application-error')) {
      return error;
    }
    const decoded = attempt(() => decodeResult(app, 'error', bytesOf(error.message)));
    return 'error' in decoded ? decoded.error : new ApplicationError(decoded.output);
  };
  const commandOf = (bytes: Uint8Array) => {
    const decoded = attempt(() => decode(app, 'command', bytes));
    return 'error' in decoded ? undefined : decoded.output;
  };
  const fail = (error: Error) => Promise.reject(errorOf(error));
  const queryOf = (query: V['query']) => concat(labelOf(app), encode(app, 'query', query));
  return {
    publicKey: client.publicKey,
    isKeyPersistent: client.isKeyPersistent,
    get status() {
      return client.status;
    },
    onStatus: (listener) => client.onStatus(listener),
    execute: async (command, options) =>
      resultOf('output', await client.execute(encode(app, 'command', command), options).catch(fail)),
    pending: () => client.pending().map(({ id, command }) => ({ id, command: command && commandOf(command) })),
    onSettled: (listener) =>
      client.onSettled((settled) => {
        const outcome =
          'error' in settled ? { error: errorOf(settled.error) } : attempt(() => resultOf('output', settled.output));
        listener({ id: settled.id, command: settled.command && commandOf(settled.command), ...outcome });
      }),
    queryStale: async (query, options) => resultOf('response', await client.queryStale(queryOf(query), options).catch(fail)),
    queryLatest: async (query, options) => resultOf('response', await client.queryLatest(queryOf(query), options).catch(fail)),
    watch(query, onResponse, onError = console.error) {
      const show = (bytes: Uint8Array) => {
        const decoded = attempt(() => resultOf('response', bytes));
        return 'error' in decoded ? onError(decoded.error) : onResponse(decoded.output);
      };
      return client.watch(queryOf(query), show, (error) => onError(errorOf(error)));
    },
    uploadBlob: async (id, data, access, options) => client.uploadBlob(id, data, queryOf(access), options),
    downloadBlob: async (id, access, options) => client.downloadBlob(id, queryOf(access), options),
    close: () => client.close(),
  };
}
