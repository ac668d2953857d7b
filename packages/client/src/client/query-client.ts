/**
 * Sends queries to the replicas and verifies the responses. A response is accepted if it is fresh
 * and `f + 1` replicas signed it. Otherwise the next replica is asked.
 */

import { toHex } from '../encoding/bytes.ts';
import type { Json } from '../encoding/json.ts';
import { type OnLie, type Origin, type Replicas, UnreachableError } from './replicas.ts';
import type { Describe } from './submit.ts';
import { checkAnswer, convicted, provenBlock, readAnswer, type ResponseBody, type SignedAnswer } from '../verify/answer.ts';
import type { Committee } from '../verify/committee.ts';
import type { Rejection } from '../verify/format.ts';

/** The application rejected a query or a command. The rejection is verified like any result. */
export class RejectedError extends Error {
  readonly code: string;
  constructor({ code, message }: Rejection) {
    super(message);
    this.code = code;
  }
}

/** Tracks the freshness mark: a block that an honest replica is known to have executed. */
export type Freshness = {
  readonly mark: number;
  /** Returns the mark once it is up to date. */
  current(): Promise<number>;
  /** Raises the mark to a block that a verified proof refers to. */
  reached(sequence: number): void;
};

/** The query that was sent, and its response. `checked` saves checking the signatures again. */
export type Exchange = ResponseBody & { query: Uint8Array; checked?: { signed: SignedAnswer; epoch: bigint } };
/** Asks one replica for a response from block `from` or later. */
export type SendQuery = (origin: Origin, from: number) => Promise<Exchange>;

export class QueryClient {
  readonly #replicas: Replicas;
  readonly #committee: Committee;
  readonly #freshness: Freshness;
  readonly #onLie: OnLie;
  readonly #describe: Describe;
  /**
   * A block that one replica announced without proof. Only that replica is required to respond at
   * this block or a later one.
   */
  #hint = { replica: -1, sequence: 0 };

  constructor(
    replicas: Replicas,
    committee: Committee,
    freshness: Freshness,
    onLie: OnLie,
    describe: Describe = ({ message }) => message,
  ) {
    this.#describe = describe;
    this.#replicas = replicas;
    this.#committee = committee;
    this.#freshness = freshness;
    this.#onLie = onLie;
  }

  /** The freshness mark: responses to new queries must be from this block or a later one. */
  get mark(): number {
    return this.#freshness.mark;
  }

  hint(from: Origin, sequence: number): void {
    this.#hint = { replica: from.id, sequence };
  }

  /**
   * Returns the verified response to a query. Throws `RejectedError` if the application rejects
   * it, or `UnreachableError` if no replica has a fresh, valid response.
   */
  async ask(query: Uint8Array, hedgeMs?: number): Promise<Uint8Array> {
    const path = `/api/v1/answers?question=${toHex(query)}`;
    const send: SendQuery = async (origin, from) => ({
      query,
      ...(await this.#replicas.getSigned(origin, `${path}&from=${from}`)),
    });
    return this.#done(await this.askSigned(send, hedgeMs));
  }

  /** Like `ask`, but lets `send` make each request, and returns the response undecoded. */
  async askSigned(send: SendQuery, hedgeMs?: number, first?: Origin): Promise<SignedAnswer> {
    const others: SignedAnswer[] = [];
    let proven: SignedAnswer | null = null;
    // At startup, the query is sent in parallel with the request for the first status statements.
    const markAtStart = this.#freshness.current();
    const attempt = async (origin: Origin): Promise<SignedAnswer> => {
      const from = Math.max(this.mark, origin.id === this.#hint.replica ? this.#hint.sequence : 0);
      const exchange = await send(origin, from);
      const { query, checked } = exchange;
      const signed = checked?.epoch === this.#committee.epoch ? checked.signed : await this.#check(exchange, query);
      const block = this.#verify(signed, origin, from);
      if (block === null) {
        // A false response can arrive before or after the verified one.
        others.push(signed);
        this.#convict(others, proven);
        throw new UnreachableError('the response could not be verified');
      }
      return block < (await markAtStart) ? attempt(origin) : signed;
    };
    proven = await this.#replicas.first(attempt, hedgeMs, first).catch(() => {
      // The error messages of individual replicas are unsigned, so they are not shown.
      throw new UnreachableError('too few machines are responding. Try again later');
    });
    this.#convict(others, proven);
    return proven;
  }

  /** Returns the application's result from a verified response, or throws `RejectedError`. */
  #done({ bytes }: SignedAnswer): Uint8Array {
    const answer = readAnswer(bytes);
    if ('refused' in answer) {
      throw new RejectedError({ code: answer.refused.code, message: this.#describe(answer.refused) });
    }
    return answer.done;
  }

  /** Once a response is verified, empties `others` and reports the signers that contradict it. */
  #convict(others: SignedAnswer[], proven: SignedAnswer | null): void {
    if (proven === null) {
      return;
    }
    for (const { replica, sequence } of others.splice(0).flatMap((other) => convicted(other, proven, this.#committee))) {
      this.#onLie(replica, `it signed a response that contradicts the verified one, for block ${sequence}`, true);
    }
  }

  /**
   * Verifies a response that a replica pushed. Returns the result and its block, or `null` if
   * verification fails.
   */
  async take(json: Json, query: Uint8Array, from: Origin): Promise<{ answer: Uint8Array; block: number } | null> {
    const signed = await this.#check({ json }, query);
    const block = this.#verify(signed, from, 0);
    return block === null ? null : { answer: this.#done(signed), block };
  }

  /**
   * Checks the response's signatures, and starts again if the committee changed during the check.
   */
  async #check(body: ResponseBody, query: Uint8Array): Promise<SignedAnswer> {
    const { epoch } = this.#committee;
    const signed = await checkAnswer(body, query, this.#committee);
    return epoch === this.#committee.epoch ? signed : this.#check(body, query);
  }

  /**
   * Returns the response's block. If the response is outdated or lacks signatures, reports the
   * sender as a liar and returns `null`.
   */
  #verify(signed: SignedAnswer, origin: Origin, from: number): number | null {
    const block = provenBlock(signed, this.#committee);
    if (block === null || block < from) {
      this.#onLie(
        origin.id,
        block === null ? 'it sent a response that the machines have not signed' : 'it passed off an old response as a new one',
      );
      this.#replicas.mark(origin, false);
      return null;
    }
    this.#freshness.reached(block);
    return block;
  }
}
