/** Signs and sends queries in the user's name. This mirrors `crates/engine/types/src/caller.rs`. */

import type { Exchange, QueryClient, SendQuery } from '../client/query-client.ts';
import { HttpError, type Origin, type Replicas, UnreachableError } from '../client/replicas.ts';
import type { Signer } from '../client/request.ts';
import type { CoreClient } from '../core-client.ts';
import { Reader, Writer } from '../encoding/borsh.ts';
import { concat, toHex, utf8 } from '../encoding/bytes.ts';
import { count, field } from '../encoding/json.ts';
import { checkAnswer, claimedBlock, provenBlock, readAnswer, type ResponseBody, type SignedAnswer } from '../verify/answer.ts';
import { bytesIn } from '../verify/attestation.ts';
import { digest } from '../verify/digest.ts';
import type { Answer } from '../verify/format.ts';
import { Kind, signingBytes } from '../verify/signing.ts';
import { fetchSignatures } from './confirmation.ts';
import { LatestBlock } from './latest-block.ts';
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

/**
 * A verified response, its encoding, its digest in hexadecimal and its epoch. It describes the
 * state at some block from `block` to `claimed`.
 */
export type Verified = { answer: Answer; bytes: Uint8Array; id: string; block: number; claimed: number; epoch: bigint };

/** `block` is `null` if too few members have signed the response. */
type Checked = Required<Exchange> & { block: number | null };

type AskOptions = {
  /** The gateway to try first. */
  first?: Origin | undefined;
  /** If the response is still this one, only its signatures are fetched. */
  known?: Verified | undefined;
  /** Whether the response must include every write that anybody had completed before the call. */
  isLatest?: boolean;
};

/** What a gateway claims about itself. Nothing in it is signed. */
type Gateway = { presenter: Uint8Array; linkKey: Uint8Array; aheadMs: number; fetchedMs: number };

/** Returns true if this response, proven or not, reports that the gateway misused the query. */
export function isGatewayFault({ bytes }: SignedAnswer): boolean {
  const answer = readAnswer(bytes);
  return 'refused' in answer && GATEWAY_FAULTS.includes(answer.refused.code);
}

export class Caller {
  /** The latest block that this client has seen. Responses from earlier blocks are outdated. */
  mark = 0;
  /** No response that the user has got is from a later block. Each such response replaces it. */
  #claim = { block: 0 };
  readonly #replicas: Replicas;
  readonly #core: CoreClient;
  readonly #status: StatusTracker;
  readonly #queries: QueryClient;
  readonly #gateways = new Map<string, Gateway>();

  constructor(core: CoreClient, status: StatusTracker) {
    this.#core = core;
    this.#replicas = core.replicas;
    this.#status = status;
    this.#queries = core.openQueries(this);
  }

  /** Each query contains random bytes, so its response is recent without any status statements. */
  current(): Promise<number> {
    return Promise.resolve(this.mark);
  }

  reached(block: number): void {
    this.mark = Math.max(this.mark, block);
  }

  /** A response from this block or a later one is not older than any that the user has got. */
  get neededBlock(): number {
    return Math.max(this.mark, this.#claim.block);
  }

  /** Records that the user gets this response, so that no later one may be older. */
  delivered({ claimed }: Verified): void {
    this.#claim = { block: Math.max(this.#claim.block, claimed) };
  }

  /** Forgets a gateway's claims after a failure, because a restart changes them. */
  forget({ url }: Origin): void {
    this.#gateways.delete(url);
  }

  async #gateway(origin: Origin, keptMs: number): Promise<Gateway> {
    let gateway = this.#gateways.get(origin.url);
    if (gateway === undefined || Math.abs(Date.now() - gateway.fetchedMs) > keptMs) {
      const json = await this.#replicas.getFrom(origin, '/api/v1/gateway');
      const presenter = bytesIn(field(json, 'presenter'));
      const linkKey = bytesIn(field(json, 'link_key'));
      const timeUs = count(field(json, 'time_us'));
      if (presenter.length !== 32 || linkKey.length !== 32 || timeUs === null) {
        throw new UnreachableError('the gateway’s description of itself is malformed');
      }
      gateway = { presenter, linkKey, aheadMs: Math.floor(timeUs / 1_000) - Date.now(), fetchedMs: Date.now() };
      this.#gateways.set(origin.url, gateway);
    }
    return gateway;
  }

  /** Returns a caller query that only this gateway can present, and only once. */
  async sign(origin: Origin, purpose: Purpose, query: Uint8Array, key: Signer = this.#core.key): Promise<Uint8Array> {
    return this.#sign(await this.#gateway(origin, GATEWAY_KEPT_MS), purpose, query, key);
  }

  /** Signs the queries of a stream. */
  async signWatches(origin: Origin, queries: Uint8Array[]): Promise<Uint8Array[]> {
    const gateway = await this.#gateway(origin, GATEWAY_KEPT_FOR_WATCHES_MS);
    return Promise.all(queries.map((query) => this.#sign(gateway, Purpose.Query, query)));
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

  async #checked(query: Uint8Array, body: ResponseBody): Promise<Checked> {
    const { committee } = this.#core;
    const checked = { epoch: committee.epoch, signed: await checkAnswer(body, query, committee) };
    return { ...body, query, checked, block: provenBlock(checked.signed, committee) };
  }

  /** Returns `known` with new signatures, or `null` if the whole response has to be fetched. */
  async #confirm(origin: Origin, query: Uint8Array, known: Verified): Promise<Checked | null> {
    const signed = await this.#sign(await this.#gateway(origin, GATEWAY_KEPT_FOR_WATCHES_MS), Purpose.Query, query);
    const signatures = await fetchSignatures(origin, signed, TIMEOUT_MS);
    if (signatures === null) {
      return null;
    }
    const exchange = await this.#checked(signed, { binary: concat(signatures, known.bytes) });
    // Signatures that do not fit are no sign of a lie, because the response may have changed.
    return exchange.block === null ? null : exchange;
  }

  async #fetch(origin: Origin, purpose: Purpose, query: Uint8Array, key?: Signer): Promise<Checked> {
    const signed = await this.sign(origin, purpose, query, key);
    const body = await this.#replicas.postForSigned(origin, '/api/v1/answers', { question: toHex(signed) }, TIMEOUT_MS);
    const exchange = await this.#checked(signed, body);
    if (isGatewayFault(exchange.checked.signed)) {
      throw new UnreachableError('the gateway misused the query');
    }
    return exchange;
  }

  /** Tries each gateway once. Throws `UnreachableError` if none has a valid response. */
  async #askGateways(exchange: (origin: Origin) => Promise<Exchange>, first?: Origin): Promise<Verified> {
    const once = (origin: Origin) =>
      exchange(origin).catch((error: unknown) => {
        this.forget(origin);
        this.#replicas.mark(origin, false);
        throw error;
      });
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

  /**
   * Returns a response that is not older than any which the user had got before the call, or throws
   * `UnreachableError`. The signed block numbers usually show that. If a signer has named a later
   * block than the response proves, a quorum's statements decide (R10).
   */
  async ask(query: Uint8Array, { first, known, isLatest = false }: AskOptions = {}): Promise<Verified> {
    const claim = this.#claim;
    const needed = isLatest ? Infinity : claim.block;
    const latest = new LatestBlock(this.#core);
    const fetch = async (origin: Origin) =>
      (known && (await this.#confirm(origin, query, known))) ?? this.#fetch(origin, Purpose.Query, query);
    // `QueryClient` rejects a response without a proven block, and reports its gateway.
    const isOutdated = ({ block }: Checked) => block !== null && block < Math.min(needed, latest.block);
    const verified = await this.#askGateways(async (origin) => {
      const usual = isLatest ? null : await fetch(origin);
      if (usual !== null && !isOutdated(usual)) {
        return usual;
      }
      await latest.ask(origin);
      const exchange = await fetch(origin);
      if (isOutdated(exchange)) {
        throw new UnreachableError('the response is outdated');
      }
      return exchange;
    }, first);
    if (this.#claim === claim) {
      this.#claim = { block: Math.min(claim.block, latest.block) };
    }
    this.delivered(verified);
    return verified;
  }

  /** Returns the key's next nonce, or `null` if the replicas cannot be reached. */
  async nextNonce(key?: Signer): Promise<number | null> {
    const fetch = (origin: Origin) => this.#fetch(origin, Purpose.NextNonce, new Uint8Array(), key);
    const verified = await this.#askGateways(fetch).catch(() => null);
    return verified !== null && 'done' in verified.answer ? Number(new Reader(verified.answer.done).u64()) : null;
  }

  /** Decodes a response, or returns `null` if too few members have signed it. */
  verified(signed: SignedAnswer): Verified | null {
    const block = provenBlock(signed, this.#core.committee);
    this.reached(block ?? 0);
    if (block === null) {
      return null;
    }
    const { bytes, id } = signed;
    return {
      answer: readAnswer(bytes),
      bytes,
      id: toHex(id),
      block,
      claimed: claimedBlock(signed),
      epoch: this.#core.committee.epoch,
    };
  }
}
