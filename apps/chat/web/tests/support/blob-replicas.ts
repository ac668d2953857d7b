/** Simulated blob routes of four replicas, each of which can lie. */

import { BLOB_CHUNK_BYTES, BlobClient, encodeManifest } from 'outvote-client/blobs';
import { Replicas } from 'outvote-client/core';
import { bytesOf, concat, toHex, Writer } from 'outvote-client/encoding';
import { approvalStatement, decodeManifest, TIMING } from 'outvote-client/test-support/protocol';
import { digest, Kind } from 'outvote-client/verify';
import { BlobLayout } from '../../src/lib/blobs/layout.ts';
import { makeCluster, sign, type TestCluster } from 'outvote-client/test-support/cluster';

export type Lie =
  | 'offline'
  | 'silent'
  | 'denies'
  | 'disk full'
  | 'unreadable status'
  | 'discards'
  | 'fakes progress'
  | 'withholds approvals'
  | 'duplicate approvals'
  | 'foreign approvals'
  | 'forged approvals'
  | 'wrong bytes'
  | 'endless response';

/** Returns bytes that differ from chunk to chunk, as in the Rust vectors. */
export const pattern = (length: number) => new Uint8Array(length).map((_, at) => at % 251);

export async function chunksOf(plaintext: Uint8Array, key: string | undefined): Promise<Uint8Array[]> {
  const layout = new BlobLayout(plaintext.length, key);
  const source = new Blob([plaintext as BlobPart]);
  return Promise.all(Array.from({ length: layout.count }, (_, number) => layout.encode(source, number)));
}

export const manifestOf = (chunks: readonly Uint8Array[]) =>
  encodeManifest({ size: chunks.reduce((sum, { length }) => sum + length, 0), digests: chunks.map((chunk) => digest(chunk)) });

export class BlobReplicas {
  readonly cluster: TestCluster;
  /** The lies, by replica. */
  lies: Partial<Record<number, Lie>> = {};
  /** Whether pieces are accepted. Otherwise the client has to send each chunk whole. */
  acceptsPieces = false;
  /** The beginnings of the chunks that arrive in pieces, by replica, blob and chunk. */
  readonly partial = new Map<string, Uint8Array>();
  /** The status for a piece that does not continue its chunk. */
  pieceRefusal = 409;
  /** The requests so far, such as `0 PUT manifest`. */
  readonly requests: string[] = [];
  /** Called before each request is handled. */
  onRequest: (request: string) => void = () => undefined;
  /** The manifests and chunks, which replicas copy from each other at once. */
  readonly #stored = new Map<string, Uint8Array>();

  constructor(cluster = makeCluster('blobs')) {
    this.cluster = cluster;
  }

  /** Only lies cause waiting, and honest replicas ignore the short timeouts. */
  client(timing: Partial<typeof TIMING> = {}): BlobClient {
    const replicas = new Replicas([0, 1, 2, 3].map((id) => ({ id, url: `http://replica-${id}.test` })));
    const short = { ...TIMING, putMs: 20, retryMs: 1, approvalsMs: 100, pollMs: 10, ...timing };
    return new BlobClient(
      replicas,
      async (id) => id,
      short,
      (url, init) => this.respond(url, init),
    );
  }

  /** Stores a blob, and returns its ID. */
  store(chunks: readonly Uint8Array[]): string {
    const manifest = manifestOf(chunks);
    const id = '00'.repeat(12) + toHex(digest(manifest));
    [...chunks.entries(), ['manifest', manifest] as const].forEach(([part, bytes]) => this.#stored.set(`${id}/${part}`, bytes));
    return id;
  }

  approval(id: string, replica: number, signer = replica): Uint8Array {
    const body = concat(new Writer().u16(replica).u64(7n).bytes(), approvalStatement(id));
    return concat(body, bytesOf(sign(this.cluster, Kind.Approval, signer, digest(body)).signature));
  }

  async respond(url: string, { method = 'GET', body, headers, signal }: RequestInit): Promise<Response> {
    const [, replica = '', id = '', part = ''] = /replica-(\d)\.test\/api\/v1\/blobs\/(\w+)\/(\w+)$/.exec(url) ?? [];
    const lie = this.lies[Number(replica)];
    if (part === 'pieces' && !this.acceptsPieces) {
      return new Response('{}', { status: 409 });
    }
    this.requests.push(`${replica} ${method} ${part}`);
    this.onRequest(`${replica} ${method} ${part}`);
    if (lie === 'offline') {
      throw new TypeError('fetch failed');
    } else if (lie === 'silent' && part !== 'status') {
      return new Promise((_, reject) => signal?.addEventListener('abort', () => reject(signal.reason)));
    } else if (lie === 'denies' || new Headers(headers).get('authorization') !== `Query ${id}`) {
      return new Response('{}', { status: 403 });
    } else if (lie === 'endless response') {
      return new Response(new ReadableStream({ pull: (stream) => stream.enqueue(new Uint8Array(10_000)) }));
    } else if (part === 'status') {
      return new Response(lie === 'unreadable status' ? '{"missing":7}' : JSON.stringify(this.#status(id, lie)));
    } else if (method === 'PUT') {
      if (lie !== 'discards' && lie !== 'disk full') {
        if (part === 'pieces') {
          return new Response('{}', { status: this.#append(replica, id, body as Uint8Array) ? 200 : this.pieceRefusal });
        }
        this.#stored.set(`${id}/${part}`, body as Uint8Array);
      }
      return new Response('{}', { status: lie === 'disk full' ? 507 : 200 });
    }
    const bytes = this.#stored.get(`${id}/${part}`)?.map((byte, at) => (lie === 'wrong bytes' && at === 9 ? byte ^ 1 : byte));
    return new Response(bytes ?? '{}', { status: bytes === undefined ? 404 : 200 });
  }

  /** Returns false if the piece does not continue its chunk. */
  #append(replica: string, id: string, body: Uint8Array): boolean {
    const number = Buffer.from(body).readUInt32LE(0);
    const offset = Buffer.from(body).readUInt32LE(4);
    const key = `${replica}/${id}/${number}`;
    const before = offset === 0 ? new Uint8Array() : this.partial.get(key);
    if (before?.length !== offset) {
      return false;
    }
    const bytes = concat(before, body.subarray(8));
    const size = decodeManifest(this.#stored.get(`${id}/manifest`) ?? new Uint8Array(), id)?.size ?? 0;
    this.partial.set(key, bytes);
    if (bytes.length === Math.min(BLOB_CHUNK_BYTES, size - number * BLOB_CHUNK_BYTES)) {
      this.#stored.set(`${id}/${number}`, bytes);
    }
    return true;
  }

  #status(id: string, lie: Lie | undefined) {
    const manifest = decodeManifest(this.#stored.get(`${id}/manifest`) ?? new Uint8Array(), id);
    const numbers = Array.from({ length: manifest?.digests.length ?? 512 }, (_, number) => number);
    const missing = numbers.filter((number) => !this.#stored.has(`${id}/${number}`));
    const approve = (replica: number) => {
      const foreign = `01${id.slice(2)}`;
      return this.approval(
        lie === 'foreign approvals' ? foreign : id,
        lie === 'duplicate approvals' ? 0 : replica,
        lie?.endsWith('approvals') && lie !== 'foreign approvals' ? 0 : replica,
      );
    };
    const approvals = missing.length > 0 || lie === 'withholds approvals' ? [] : [0, 1, 2, 3].map(approve).map(toHex);
    return lie === 'fakes progress'
      ? { has_manifest: true, missing: [], approvals: [toHex(approve(0))] }
      : { has_manifest: manifest !== null, missing, approvals };
  }
}
