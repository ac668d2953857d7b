/**
 * The one way by which the page learns what the chat holds. An answer counts if more members signed
 * it than can lie, and it is current. Otherwise the next replica is asked.
 */

import { toHex } from './bytes.ts';
import type { Json } from './json.ts';
import { type OnLie, type Origin, type Replicas, Unreachable } from './replicas.ts';
import type { Statements } from './statements.ts';
import { checkAnswer, convicted, provenBlock, readAnswer, type SignedAnswer } from './verify/answer.ts';
import type { Committee } from './verify/committee.ts';

/** The chat refuses a question, and that is proven like any answer. */
export class Refused extends Error {
  readonly code: string;
  constructor({ code, message }: { code: string; message: string }) {
    super(message);
    this.code = code;
  }
}

/** The application's answer in proven bytes. Throws its refusal. */
function done({ bytes }: SignedAnswer): Uint8Array {
  const answer = readAnswer(bytes);
  if ('refused' in answer) {
    throw new Refused(answer.refused);
  }
  return answer.done;
}

export class Asker {
  readonly #replicas: Replicas;
  readonly #committee: Committee;
  readonly #statements: Statements;
  readonly #onLie: OnLie;
  /** The block that a replica said, without proof, to have news. It alone is held to that. */
  #hint = { replica: -1, sequence: 0 };

  constructor(replicas: Replicas, committee: Committee, statements: Statements, onLie: OnLie) {
    [this.#replicas, this.#committee, this.#statements, this.#onLie] = [replicas, committee, statements, onLie];
  }

  /** Every answer that is asked for from now on is of this block or a later one. */
  get mark(): number {
    return this.#statements.mark;
  }

  hint(from: Origin, sequence: number): void {
    this.#hint = { replica: from.id, sequence };
  }

  /** Throws `Refused`, or `Unreachable` if no replica has a proven answer that is current. */
  async ask(question: Uint8Array, hedgeMs?: number): Promise<Uint8Array> {
    const others: SignedAnswer[] = [];
    // While the page opens, the question and the first statements travel side by side.
    const markAtStart = this.#statements.current();
    const attempt = async (origin: Origin): Promise<SignedAnswer> => {
      const from = Math.max(this.mark, origin.id === this.#hint.replica ? this.#hint.sequence : 0);
      const json = await this.#replicas.getFrom(origin, `/api/v1/answers?question=${toHex(question)}&from=${from}`);
      const signed = await this.#check(json, question);
      const block = this.#judge(signed, origin, from);
      if (block === null) {
        others.push(signed);
        throw new Unreachable('the answer is not proven');
      }
      return block < (await markAtStart) ? attempt(origin) : signed;
    };
    const proven = await this.#replicas.first(attempt, hedgeMs).catch(() => {
      // What single replicas give as their reason is not proven, and is not repeated.
      throw new Unreachable('too few machines answer to prove anything');
    });
    for (const { replica, sequence } of others.flatMap((other) => convicted(other, proven, this.#committee))) {
      this.#onLie(replica, `its own signature stands under another answer than the proven one, for block ${sequence}`, true);
    }
    return done(proven);
  }

  /** An answer that a replica sent by itself, and its block; `null` if it is not proven. */
  async take(json: Json, question: Uint8Array, from: Origin): Promise<{ answer: Uint8Array; block: number } | null> {
    const signed = await this.#check(json, question);
    const block = this.#judge(signed, from, 0);
    return block === null ? null : { answer: done(signed), block };
  }

  /** By one committee from the first signature to the last, and by the present one. */
  async #check(json: Json, question: Uint8Array): Promise<SignedAnswer> {
    const { epoch } = this.#committee;
    const signed = await checkAnswer(json, question, this.#committee);
    return epoch === this.#committee.epoch ? signed : this.#check(json, question);
  }

  /** The answer's block. Names the replica, and says `null`, if no honest one would send it. */
  #judge(signed: SignedAnswer, origin: Origin, from: number): number | null {
    const block = provenBlock(signed, this.#committee);
    if (block === null || block < from) {
      this.#onLie(
        origin.id,
        block === null ? 'it sent an answer that the machines have not signed' : 'it sent an old answer as a new one',
      );
      this.#replicas.mark(origin, false);
      return null;
    }
    this.#statements.reached(block);
    return block;
  }
}
