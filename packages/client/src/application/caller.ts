/** Signs and sends queries in the user's name. This mirrors `crates/types/src/caller.rs`. */

import type { Exchange, QueryClient, SendQuery } from '../client/query-client.ts';
import { HttpError, type Origin, type Replicas, UnreachableError } from '../client/replicas.ts';
import type { Signer } from '../client/request.ts';
import type { CoreClient } from '../core-client.ts';
import { Reader, Writer } from '../encoding/borsh.ts';
import { concat, toHex, utf8 } from '../encoding/bytes.ts';
import { count, field, type Json } from '../encoding/json.ts';
import { checkAnswer, provenBlock, readAnswer, type SignedAnswer } from '../verify/answer.ts';
import { bytesIn } from '../verify/attestation.ts';
import { digest } from '../verify/digest.ts';
import type { Answer } from '../verify/format.ts';
import { Kind, signingBytes } from '../verify/signing.ts';
import { fetchSignatures } from './confirmation.ts';
import type { StatusTracker } from './status.ts';

export const Purpose = { Query: 0, NextNonce: 1, Blob: 2 } as const;
type Purpose = (typeof Purpose)[keyof typeof Purpose];

const MARKER = utf8('outvote-caller/1');
/** Replicas accept a signature that expires within ten minutes by their own clocks. */
const VALID_MS = 300_000;
/**
 * How far a gateway's clock may be ahead of the user's, which allows for any wrong time zone.
 * Without a limit, a gateway could collect postdated queries, and use them after its removal.
 */
const AHEAD_MAX_MS = 26 * 3_600_000;
const GATEWAY_KEPT_MS = 60_000;
/** Watches keep a gateway's claims longer, because they recover from outdated ones. */
const GATEWAY_KEPT_FOR_WATCHES_MS = 3_600_000;
const TIMEOUT_MS = 10_000;
/** The replicas sign these rejections if a gateway misuses a query. They count as its failure. */
const GATEWAY_FAULTS = ['caller-not-proven', 'caller-proof-expired'];

/** A verified response, its encoding, its digest in hexadecimal, its block, and its epoch. */
export type Verified = { answer: Answer; bytes: Uint8Array; id: string; block: number; epoch: bigint };

/** What a gateway claims about itself. Nothing in it is signed. */
type Gateway = { presenter: Uint8Array; linkKey: Uint8Array; confirms: boolean; aheadMs: number; fetchedMs: number };

/** Returns true if this unverified response reports that the gateway misused the query. */
export function isGatewayFault(json: Json): boolean {
  const answer = readAnswer(bytesIn(field(json, 'answer')));
  return 'refused' in answer && GATEWAY_FAULTS.includes(answer.refused.code);
}

export class Caller {
  /** The latest block that this client has seen. Responses from earlier blocks are outdated. */
  mark = 0;
  readonly #replicas: Replicas;
  readonly #core: CoreClient;
  readonly #status: StatusTracker;
  readonly #queries: QueryClient;
  readonly #gateways = new Map<string, Gateway>();

  constructor(core: CoreClient, status: StatusTracker) {
    [this.#core, this.#replicas, this.#status, this.#queries] = [core, core.replicas, status, core.openQueries(this)];
  }

  /** Each query contains random bytes, so its response is recent without any status statements. */
  current(): Promise<number> {
    return Promise.resolve(this.mark);
  }

  reached(block: number): void {
    this.mark = Math.max(this.mark, block);
  }

  /** Forgets a gateway's claims after a failure, because a restart changes them. */
  forget({ url }: Origin): void {
    this.#gateways.delete(url);
  }

  async #gateway(origin: Origin, keptMs: number): Promise<Gateway> {
    let gateway = this.#gateways.get(origin.url);
    if (gateway === undefined || Math.abs(Date.now() - gateway.fetchedMs) > keptMs) {
      const json = await this.#replicas.getFrom(origin, '/api/v1/gateway');
      const [presenter, linkKey, timeUs] = [
        bytesIn(field(json, 'presenter')),
        bytesIn(field(json, 'link_key')),
        count(field(json, 'time_us')),
      ];
      if (presenter.length !== 32 || linkKey.length !== 32 || timeUs === null) {
        throw new UnreachableError('the gateway’s description of itself is malformed');
      }
      const confirms = field(json, 'confirms') === true;
      gateway = { presenter, linkKey, confirms, aheadMs: Math.floor(timeUs / 1_000) - Date.now(), fetchedMs: Date.now() };
      this.#gateways.set(origin.url, gateway);
    }
    return gateway;
  }

  /** Returns a caller query that only this gateway can present, and only once. */
  async sign(origin: Origin, purpose: Purpose, query: Uint8Array, key: Signer = this.#core.key): Promise<Uint8Array> {
    return this.#sign(await this.#gateway(origin, GATEWAY_KEPT_MS), purpose, query, key);
  }

  /** Signs the queries of a stream, and says whether its gateway can leave out known responses. */
  async signWatches(origin: Origin, queries: Uint8Array[]): Promise<{ questions: Uint8Array[]; confirms: boolean }> {
    const gateway = await this.#gateway(origin, GATEWAY_KEPT_FOR_WATCHES_MS);
    const questions = await Promise.all(queries.map((query) => this.#sign(gateway, Purpose.Query, query)));
    return { questions, confirms: gateway.confirms };
  }

  async #sign(
    { presenter, linkKey, aheadMs }: Gateway,
    purpose: Purpose,
    query: Uint8Array,
    key: Signer = this.#core.key,
  ): Promise<Uint8Array> {
    const head = concat(MARKER, Uint8Array.of(purpose), key.publicKey);
    const delegation = new Writer()
      .fixed(purpose === Purpose.Blob ? linkKey : presenter, 32)
      .u64(BigInt(Math.max(0, Date.now() + Math.min(aheadMs, AHEAD_MAX_MS) + VALID_MS)) * 1_000n)
      .fixed(crypto.getRandomValues(new Uint8Array(16)), 16)
      .bytes();
    const signed = signingBytes(this.#core.committee.clientDomain, Kind.Query, digest(head, delegation, query));
    return concat(head, Uint8Array.of(1), delegation, await key.sign(signed), new Writer().blob(query).bytes());
  }

  /** Returns `known` with new signatures, or `null` if the whole response has to be fetched. */
  async #confirm(origin: Origin, query: Uint8Array, known: Verified): Promise<Exchange | null> {
    const gateway = await this.#gateway(origin, GATEWAY_KEPT_FOR_WATCHES_MS);
    if (!gateway.confirms) {
      return null;
    }
    const signed = await this.#sign(gateway, Purpose.Query, query);
    const json = { answer: toHex(known.bytes), signatures: await fetchSignatures(origin, signed, TIMEOUT_MS) };
    const { committee } = this.#core;
    const checked = { epoch: committee.epoch, signed: await checkAnswer(json, signed, committee) };
    // Signatures that do not fit are no sign of a lie, because the response may have changed.
    return provenBlock(checked.signed, committee) === null ? null : { query: signed, json, checked };
  }

  /**
   * Tries each gateway once, starting with `first` if it is given. Throws `UnreachableError` if
   * none has a valid response. If the response is still `known`, only its signatures are fetched.
   */
  async ask(purpose: Purpose, query: Uint8Array, first?: Origin, known?: Verified, key?: Signer): Promise<Verified> {
    const once = async (origin: Origin) => {
      try {
        // A response from a tab with an earlier client lacks its bytes.
        const confirmed = known?.bytes === undefined ? null : await this.#confirm(origin, query, known);
        if (confirmed !== null) {
          return confirmed;
        }
        const signed = await this.sign(origin, purpose, query, key);
        const json = await this.#replicas.post(origin, '/api/v1/answers', { question: toHex(signed) }, TIMEOUT_MS);
        if (isGatewayFault(json)) {
          throw new UnreachableError('the gateway misused the query');
        }
        return { query: signed, json };
      } catch (error) {
        this.forget(origin);
        this.#replicas.mark(origin, false);
        throw error;
      }
    };
    const send: SendQuery = (origin) =>
      once(origin).catch((error: unknown) =>
        error instanceof HttpError && error.code === 'wrong-presenter' ? once(origin) : Promise.reject(error),
      );
    const startMs = performance.now();
    const signed = await this.#queries.askSigned(send, undefined, first).catch((error: unknown) => {
      this.#status.onFailed(startMs);
      throw error;
    });
    this.#status.onVerified();
    const verified = this.verified(signed);
    if (verified === null) {
      throw new UnreachableError('the committee has just changed');
    }
    return verified;
  }

  /** Returns the key's next nonce, or `null` if the replicas cannot be reached. */
  async nextNonce(key?: Signer): Promise<number | null> {
    const verified = await this.ask(Purpose.NextNonce, new Uint8Array(), undefined, undefined, key).catch(() => null);
    return verified !== null && 'done' in verified.answer ? Number(new Reader(verified.answer.done).u64()) : null;
  }

  /** Decodes a response, or returns `null` if too few members have signed it. */
  verified(signed: SignedAnswer): Verified | null {
    const block = provenBlock(signed, this.#core.committee);
    this.reached(block ?? 0);
    return block === null
      ? null
      : { answer: readAnswer(signed.bytes), bytes: signed.bytes, id: toHex(signed.id), block, epoch: this.#core.committee.epoch };
  }
}
