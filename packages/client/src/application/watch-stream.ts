/** Receives the signed responses to a set of queries, from one gateway at a time. */

import { pause } from '../blobs/waiting.ts';
import { MAX_ANSWER_BYTES, type Origin } from '../client/replicas.ts';
import { bytesOf, toHex } from '../encoding/bytes.ts';
import { count, field, type Json, parseJson } from '../encoding/json.ts';
import { checkAnswer } from '../verify/answer.ts';
import { isGatewayFault, type Verified } from './caller.ts';
import { retryPause, type Services } from './services.ts';

/** A gateway's limit for one stream. */
export const MAX_WATCHES = 32;
/** Many tabs can exceed that limit together. Queries that still do not fit are only repeated. */
const MAX_CONNECTIONS = 3;
/** How long the stream may lag behind a repeated query before its gateway is abandoned. */
const GRACE_MS = 2_000;
/** A stream that lasted this long counts as a success, and is reopened without a longer pause. */
const STEADY_MS = 30_000;

/** A response to `query`, which is in hexadecimal. */
export type Update = { query: string; verified: Verified };

/** Yields the lines of a response. */
async function* linesOf({ body }: Response): AsyncGenerator<string> {
  const reader = body?.getReader();
  const decoder = new TextDecoder();
  let rest = '';
  for (let part = await reader?.read(); part?.done === false && rest.length <= MAX_ANSWER_BYTES; part = await reader?.read()) {
    const lines = (rest + decoder.decode(part.value, { stream: true })).split('\n');
    rest = lines.pop() ?? '';
    yield* lines.filter((line) => line !== '');
  }
}

/** Puts the known bytes into a response that leaves them out, so that it can be verified. */
function completed(response: Json, known: Verified | undefined): Json {
  return known !== undefined && field(response, 'answer') === ''
    ? { answer: toHex(known.bytes), signatures: field(response, 'signatures') ?? null }
    : response;
}

export class WatchStream {
  readonly #services: Services;
  readonly #onUpdate: (update: Update) => void;
  /** The queries, each with the last response that a stream has delivered. */
  #watches = new Map<string, Verified | undefined>();
  /** Ends the streams for the current set of watches. */
  #following = new AbortController();
  /** Ends the current stream, so that the next gateway takes over. */
  #stream = new AbortController();
  /** Counts the streams that have ended, and so selects the gateway. */
  #turn = 0;
  readonly #comparisons = new Set<ReturnType<typeof setTimeout>>();

  constructor(services: Services, onUpdate: (update: Update) => void) {
    this.#services = services;
    this.#onUpdate = onUpdate;
  }

  /** Replaces the queries. An empty list closes the stream. */
  follow(queries: string[]): void {
    const wanted = [...new Set(queries)].slice(0, MAX_CONNECTIONS * MAX_WATCHES);
    if (wanted.length === this.#watches.size && wanted.every((query) => this.#watches.has(query))) {
      return;
    }
    this.#watches = new Map(wanted.map((query) => [query, this.#watches.get(query)]));
    this.#comparisons.forEach((timer) => clearTimeout(timer));
    this.#comparisons.clear();
    this.#following.abort();
    this.#stream.abort();
    this.#following = new AbortController();
    // The loop ends by throwing when its signal aborts.
    this.#follow(this.#following.signal).catch(() => undefined);
  }

  /** Abandons the gateway unless the stream soon catches up with this response from elsewhere. */
  compare({ query, verified }: Update): void {
    const stream = this.#stream;
    const { membership } = this.#services;
    if (verified.epoch > membership.committee.epoch) {
      void membership.refresh().then(() => stream.abort());
    }
    const judge = () => {
      const streamed = this.#watches.get(query);
      if (this.#watches.has(query) && streamed?.id !== verified.id && (streamed?.block ?? -1) <= verified.block) {
        stream.abort();
      }
    };
    const timer = setTimeout(() => (this.#comparisons.delete(timer), judge()), GRACE_MS);
    this.#comparisons.add(timer);
  }

  async #follow(signal: AbortSignal): Promise<void> {
    // Watches that start together share their first stream.
    await pause(0, signal);
    for (let failures = 0; this.#watches.size > 0; failures += 1) {
      const { origins } = this.#services.replicas;
      const origin = origins[this.#turn % origins.length] as Origin;
      const stream = new AbortController();
      const startMs = Date.now();
      this.#stream = stream;
      const queries = [...this.#watches.keys()];
      const connections = [] as Promise<void>[];
      while (queries.length > 0) {
        connections.push(this.#listen(origin, queries.splice(0, MAX_WATCHES), stream.signal));
      }
      const isBroken = await Promise.race(connections).then(
        () => false,
        () => true,
      );
      stream.abort();
      signal.throwIfAborted();
      const wasSteady = Date.now() - startMs > STEADY_MS;
      if (isBroken || !wasSteady) {
        this.#services.caller.forget(origin);
      }
      this.#turn += 1;
      failures = wasSteady ? 0 : failures;
      await retryPause(Math.floor(failures / origins.length), signal);
    }
  }

  /** Returns when the stream ends, or at its first line that an honest gateway would not send. */
  async #listen(origin: Origin, queries: string[], signal: AbortSignal): Promise<void> {
    const questions = await this.#services.caller.signWatches(
      origin,
      queries.map((query) => bytesOf(query)),
    );
    const known = queries.map((query) => this.#watches.get(query));
    const digests = known.map((verified) => verified?.id ?? null);
    const body = JSON.stringify({ questions: questions.map(toHex), known: digests });
    const init = { method: 'POST', headers: { 'content-type': 'application/json' }, body, signal };
    const blocks = new Map<string, number>();
    for await (const line of linesOf(await fetch(`${origin.url}/api/v1/watch`, init))) {
      const json = parseJson(line);
      const index = count(field(json, 'index')) ?? -1;
      const response = completed(field(json, 'response') ?? null, known[index]);
      const query = queries[index];
      const question = questions[index];
      if (query === undefined || question === undefined) {
        return;
      }
      const { committee } = this.#services.membership;
      const { epoch } = committee;
      const signed = await checkAnswer({ json: response }, question, committee);
      if (isGatewayFault(signed)) {
        return;
      }
      const verified = epoch === committee.epoch ? this.#services.caller.verified(signed) : null;
      if (verified === null || verified.block <= (blocks.get(query) ?? -1)) {
        return void this.#services.membership.refresh();
      }
      blocks.set(query, verified.block);
      signal.throwIfAborted();
      this.#watches.set(query, verified);
      this.#onUpdate({ query, verified });
    }
  }
}
