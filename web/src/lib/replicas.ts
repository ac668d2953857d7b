/**
 * The replicas' HTTP sides. Each is an untrusted gateway; when one does not answer, the next is
 * asked.
 */

import { field, type Json, JsonError, parseJson } from './json.ts';

export { field };

/** How long one answer may take. */
const PATIENCE_MS = 5_000;
/**
 * After so long without an answer the next replica is asked as well, and the first answer counts.
 */
export const HEDGE_MS = 300;
/**
 * Requests that one replica is handed at once. Those that wait for an agreement would otherwise
 * take all connections that the browser makes to it, and the question whether it still answers
 * would wait behind them.
 */
const MOST_POSTS = 3;
/** A replica that failed is asked last for so long. */
const SHUNNED_MS = 30_000;
/** An answer's bytes at most: the longest that replicas give, in hexadecimal, and its proof. */
export const MOST_ANSWER_BYTES = 2.25 * 1024 * 1024;

/** The web app's own wording for the error codes that a visitor can act on. */
const REFUSALS = new Map([
  ['busy', 'the machine is busy. Try again in a moment'],
  ['cannot-write', 'the demo cannot write to its directory'],
  ['not-a-demo', 'this is only possible in a demo'],
  ['not-the-owner', 'only the owner may do this'],
  ['one-too-many', 'too many machines would be failing or lying at once'],
]);

/**
 * A replica responded with an HTTP error. Nobody signs the text of an error, so it is never shown:
 * the message depends only on the code and the status.
 */
export class Refusal extends Error {
  readonly status: number;
  readonly code: string;
  constructor(status: number, code: string) {
    super(REFUSALS.get(code) ?? `the machine refused the request (HTTP status ${status})`);
    this.status = status;
    this.code = code;
  }
}

/** A replica did not answer, or not in JSON. */
export class Unreachable extends Error {}

/**
 * Called when a response could not have come from an honest replica. `isSigned` means that the
 * member's own signature proves it. Otherwise `replica` only identifies the address that responded.
 */
export type OnLie = (replica: number, why: string, isSigned?: boolean) => void;

export type Origin = { id: number; url: string };

export type Fetch = (url: string, init: RequestInit) => Promise<Response>;

/** The body, read no further than any answer is long; `null` if it is longer. */
async function textOf({ body }: Response): Promise<string | null> {
  const [reader, decoder] = [body?.getReader(), new TextDecoder()];
  let [text, length] = ['', 0];
  for (let part = await reader?.read(); part?.done === false; part = await reader?.read()) {
    length += part.value.length;
    if (length > MOST_ANSWER_BYTES) {
      void reader?.cancel();
      return null;
    }
    text += decoder.decode(part.value, { stream: true });
  }
  return text + decoder.decode();
}

async function ask(fetching: Fetch, url: string, init: RequestInit, patienceMs: number): Promise<Json> {
  let status: number;
  let text: string | null;
  try {
    const response = await fetching(url, { ...init, cache: 'no-store', signal: AbortSignal.timeout(patienceMs) });
    status = response.status;
    text = await textOf(response);
  } catch {
    throw new Unreachable(`${new URL(url).host} does not answer`);
  }
  if (text === null) {
    throw new Unreachable('the answer is too long');
  }
  let json: Json;
  try {
    json = parseJson(text);
  } catch (error) {
    throw new Unreachable(error instanceof JsonError ? error.message : 'the answer is no JSON');
  }
  if (status >= 200 && status < 300) {
    return json;
  }
  const code = field(field(json, 'error'), 'code');
  throw new Refusal(status, typeof code === 'string' ? code : '');
}

/** The addresses at which the members' web servers are said to be. Not every member has one. */
export function originsIn(cluster: Json): Origin[] {
  const members = field(cluster, 'members');
  return (Array.isArray(members) ? members : []).flatMap((member) => {
    const [id, url] = [field(member, 'id'), field(member, 'http')];
    return typeof id === 'bigint' && typeof url === 'string' && /^https?:\/\/[\w.:[\]-]+(\/|$)/.test(url)
      ? [{ id: Number(id), url: url.replace(/\/$/, '') }]
      : [];
  });
}

/**
 * Each replica and each page once, the first of its kind: what one page says four times is said
 * once.
 */
export function different(origins: readonly Origin[]): Origin[] {
  return origins.filter(({ id, url }, at) => !origins.slice(0, at).some((earlier) => earlier.id === id || earlier.url === url));
}

const LOOPBACK = ['localhost', '127.0.0.1', '[::1]'];

/** Those that a page at this address may ask: from afar, loopback is the visitor's computer. */
export function reachableFrom(here: string, origins: readonly Origin[]): Origin[] {
  const isLoopback = (url: string) => /^https?:\/\/(localhost|127(\.\d+){3}|\[::1\])([:/]|$)/.test(url);
  return origins.filter(({ url }) => isLoopback(here) || !isLoopback(url));
}

/**
 * The same page at the replica's own address, if that is only another name of this very machine;
 * else `null`.
 */
export function otherLoopback(here: string, own: string): string | null {
  try {
    const [from, to] = [new URL(here), new URL(own)];
    const isSame = [from, to].every((url) => LOOPBACK.includes(url.hostname)) && from.port === to.port;
    if (!isSame || from.protocol !== to.protocol || from.hostname === to.hostname) {
      return null;
    }
    from.hostname = to.hostname;
    return from.href;
  } catch {
    return null;
  }
}

export class Replicas {
  /** All of them, the one that served this page first. */
  readonly origins: Origin[];
  readonly #fetch: Fetch;
  /** When each was last found silent or lying. */
  readonly #failedMs = new Map<number, number>();
  readonly #posts = new Map<number, { running: number; waiting: (() => void)[] }>();

  constructor(origins: Origin[], fetching: Fetch = (url, init) => fetch(url, init)) {
    this.origins = origins;
    this.#fetch = fetching;
  }

  /** In the order in which to ask: those that failed lately come last. */
  order(): Origin[] {
    const isSilent = (origin: Origin) => performance.now() - (this.#failedMs.get(origin.id) ?? -Infinity) < SHUNNED_MS;
    return [...this.origins.filter((origin) => !isSilent(origin)), ...this.origins.filter(isSilent)];
  }

  /**
   * The members have changed. A page may ask only those that were members when it was loaded: they
   * get their new numbers, and those who have left are asked no more.
   */
  renumber(next: readonly Origin[]): void {
    for (const origin of this.origins) {
      origin.id = next.find(({ url }) => url === origin.url)?.id ?? -1;
    }
    this.origins.splice(0, Infinity, ...different(this.origins.filter(({ id }) => id >= 0)));
    this.#failedMs.clear();
  }

  mark(origin: Origin, answers: boolean): void {
    if (answers) {
      this.#failedMs.delete(origin.id);
    } else {
      this.#failedMs.set(origin.id, performance.now());
    }
  }

  getFrom(origin: Origin, path: string, patienceMs = PATIENCE_MS): Promise<Json> {
    return ask(this.#fetch, origin.url + path, {}, patienceMs);
  }

  async post(origin: Origin, path: string, body: unknown, patienceMs: number): Promise<Json> {
    const line = this.#posts.get(origin.id) ?? { running: 0, waiting: [] };
    this.#posts.set(origin.id, line);
    if (line.running >= MOST_POSTS) {
      await new Promise<void>((resolve) => line.waiting.push(resolve));
    }
    line.running += 1;
    const init = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
    try {
      return await ask(this.#fetch, origin.url + path, init, patienceMs);
    } finally {
      line.running -= 1;
      line.waiting.shift()?.();
    }
  }

  /**
   * The first result of `attempt`. The next replica is tried when one fails or takes its time, and
   * one that was overtaken is asked last for a while. Fails with an `AggregateError` if all do.
   */
  first<T>(attempt: (origin: Origin) => Promise<T>, hedgeMs = HEDGE_MS): Promise<T> {
    const from = this.order();
    return new Promise((resolve, reject) => {
      const troubles: unknown[] = [];
      const waited = new Set<Origin>();
      let [asked, isDone] = [0, false];
      let timer: ReturnType<typeof setTimeout> | undefined;
      const askNext = () => {
        clearTimeout(timer);
        const [origin, earlier] = [from[asked], from.slice(0, asked)];
        if (isDone || origin === undefined) {
          if (troubles.length >= from.length) {
            reject(new AggregateError(troubles));
          }
          return;
        }
        asked += 1;
        waited.add(origin);
        timer = setTimeout(askNext, hedgeMs);
        attempt(origin).then(
          (result) => {
            earlier.filter((other) => !isDone && waited.has(other)).forEach((other) => this.mark(other, false));
            isDone = true;
            clearTimeout(timer);
            resolve(result);
          },
          (error: unknown) => {
            waited.delete(origin);
            troubles.push(error);
            askNext();
          },
        );
      };
      askNext();
    });
  }

  /** What each replica answers; those that do not are left out. */
  async getAll(path: string, patienceMs = PATIENCE_MS): Promise<{ json: Json; origin: Origin }[]> {
    const answers = await Promise.all(
      this.origins.map((origin) =>
        this.getFrom(origin, path, patienceMs).then(
          (json) => ({ json, origin }),
          () => null,
        ),
      ),
    );
    return answers.filter((answer) => answer !== null);
  }
}
