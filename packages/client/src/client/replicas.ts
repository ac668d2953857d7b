/**
 * The HTTP client for the replicas. Each replica is an untrusted gateway, and the next one is asked
 * if it does not respond.
 */

import { baseUrl, isLocal } from '../browser/base-url.ts';
import { field, type Json, JsonError, parseJson } from '../encoding/json.ts';
import type { ResponseBody } from '../verify/answer.ts';

/** The default timeout for one HTTP request. */
const TIMEOUT_MS = 5_000;
/** The delay before a hedged request is also sent to the next replica. The first response wins. */
export const HEDGE_MS = 300;
/**
 * The maximum number of concurrent POST requests to one replica. Requests that wait for consensus
 * would otherwise use all of the browser's connections to that replica and block its health checks.
 */
const MAX_POSTS = 3;
/** How long a replica is asked last after it has failed. */
const AVOID_MS = 30_000;
/** The maximum response size: the longest query result in hexadecimal, plus its signatures. */
export const MAX_ANSWER_BYTES = 2.25 * 1024 * 1024;

/** The web app's own wording for the error codes that a visitor can act on. */
const REFUSALS = new Map([
  ['busy', 'the machine is busy. Try again in a moment'],
  ['cannot-write', 'the demo cannot save its files'],
  ['disk-full', 'the machines’ disks are nearly full. Ask their owners to free some space'],
  ['not-a-demo', 'this is only possible in a demo'],
  ['not-the-owner', 'only the owner may do this'],
  ['one-too-many', 'too many machines would be failing or lying at once'],
]);

/**
 * A replica responded with an HTTP error. Nobody signs the text of an error, so it is never shown:
 * the message depends only on the code and the status.
 */
export class HttpError extends Error {
  readonly status: number;
  readonly code: string;
  constructor(status: number, code: string) {
    super(REFUSALS.get(code) ?? `the machine refused the request (HTTP status ${status})`);
    this.status = status;
    this.code = code;
  }
}

/** A replica did not respond, or its response was not JSON. */
export class UnreachableError extends Error {}

/**
 * Called when a response could not have come from an honest replica. `isSigned` means that the
 * member's own signature proves it. Otherwise `replica` only identifies the address that responded.
 */
export type OnLie = (replica: number, reason: string, isSigned?: boolean) => void;

export type Origin = { id: number; url: string };

export type Fetch = (url: string, init: RequestInit) => Promise<Response>;

/** Reads a response body. Stops and returns `null` once it exceeds `maxBytes`. */
export async function readBody({ body }: Response, maxBytes: number): Promise<Uint8Array | null> {
  const reader = body?.getReader();
  // The sender chooses the size of the chunks, so a list of them could have millions of entries.
  let bytes = new Uint8Array();
  let length = 0;
  for (let part = await reader?.read(); part?.done === false; part = await reader?.read()) {
    const end = length + part.value.length;
    if (end > maxBytes) {
      void reader?.cancel();
      return null;
    }
    if (end > bytes.length) {
      const larger = new Uint8Array(Math.min(Math.max(end, 2 * bytes.length), maxBytes));
      larger.set(bytes);
      bytes = larger;
    }
    bytes.set(part.value, length);
    length = end;
  }
  return bytes.subarray(0, length);
}

/** The headers that request a format, and the decoder of the response to such a request. */
type Format<T> = { headers: Record<string, string>; decode(response: Response, bytes: Uint8Array): T };

const BINARY = 'application/octet-stream';
const PLAIN_JSON: Format<Json> = { headers: {}, decode: jsonOf };
/** Errors are always JSON. So are signed responses, if a proxy drops the header `Accept`. */
const SIGNED_RESPONSE: Format<ResponseBody> = {
  headers: { accept: BINARY },
  decode: (response, bytes) =>
    response.ok && response.headers.get('content-type') === BINARY ? { binary: bytes } : { json: jsonOf(response, bytes) },
};

async function ask<T>(fetching: Fetch, url: string, init: RequestInit, timeoutMs: number, format: Format<T>): Promise<T> {
  let response: Response;
  let bytes: Uint8Array | null;
  try {
    // A POST is never cached, and with `no-store` Chromium repeats the CORS preflight every time.
    const cache = init.method === 'POST' ? 'default' : 'no-store';
    response = await fetching(url, { ...init, cache, signal: AbortSignal.timeout(timeoutMs) });
    bytes = await readBody(response, MAX_ANSWER_BYTES);
  } catch {
    throw new UnreachableError(`${new URL(url).host} is not responding`);
  }
  if (bytes === null) {
    throw new UnreachableError('the server’s response is too long');
  }
  return format.decode(response, bytes);
}

/** Parses the body of a response, and throws `HttpError` if the response is an error. */
function jsonOf({ ok, status }: Response, bytes: Uint8Array): Json {
  let json: Json;
  try {
    json = parseJson(new TextDecoder().decode(bytes));
  } catch (error) {
    throw new UnreachableError(
      error instanceof JsonError
        ? `the server’s response is unreadable (${error.message})`
        : 'the server’s response is unreadable',
    );
  }
  if (ok) {
    return json;
  }
  const code = field(field(json, 'error'), 'code');
  throw new HttpError(status, typeof code === 'string' ? code : '');
}

/**
 * Returns the members' web server addresses from the unsigned cluster description. Not every member
 * has one.
 */
export function originsIn(cluster: Json): Origin[] {
  const members = field(cluster, 'members');
  return (Array.isArray(members) ? members : []).flatMap((member) => {
    const id = field(member, 'id');
    const url = field(member, 'http');
    return typeof id === 'bigint' && typeof url === 'string' && /^https?:\/\/[\w.:[\]-]+(\/|$)/.test(url)
      ? [{ id: Number(id), url: url.replace(/\/$/, '') }]
      : [];
  });
}

/**
 * Removes origins with a repeated ID or URL, so that one server cannot count as several replicas.
 */
export function different(origins: readonly Origin[]): Origin[] {
  return origins.filter(({ id, url }, at) => !origins.slice(0, at).some((earlier) => earlier.id === id || earlier.url === url));
}

const LOOPBACK = ['localhost', '127.0.0.1', '[::1]'];

/** Returns the URL of a web app that a member announced as `host:port`. Port 443 means HTTPS. */
export function webUrl(address: string): string {
  return address.endsWith(':443') ? `https://${address.slice(0, -4)}` : `http://${address}`;
}

/**
 * Returns the origins that a web app at `here` may contact. For a remote user, a loopback address
 * would point to the user's own computer. Browsers forbid a page on HTTPS to use plain HTTP, so it
 * tries HTTPS on the other ports of host names, after the members that are known to serve HTTPS.
 */
export function reachableFrom(here: string, origins: readonly Origin[]): Origin[] {
  const usable = origins.filter(({ url }) => isLocal(here) || !isLocal(url));
  if (!here.startsWith('https:')) {
    return usable;
  }
  const named = usable.filter(({ url }) => /^http:\/\/(?![\d.]+(:|$)|\[)/.test(url) && !isLocal(url));
  return [
    ...usable.filter(({ url }) => url.startsWith('https:') || isLocal(url)),
    ...named.map(({ id, url }) => ({ id, url: url.replace('http', 'https') })),
  ];
}

/**
 * Returns `here` with the replica's own host name, if the two differ only in their loopback name.
 * Otherwise returns `null`.
 */
export function otherLoopback(here: string, own: string): string | null {
  try {
    const from = new URL(here);
    const to = new URL(own);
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
  /** All replicas, starting with the one that served the web app. */
  readonly origins: Origin[];
  readonly #fetch: Fetch;
  readonly #maxPosts: number;
  /** The time at which each replica last failed to respond or lied. */
  readonly #failedMs = new Map<number, number>();
  readonly #hasResponded = new Set<string>();
  readonly #posts = new Map<number, { running: number; waiting: (() => void)[] }>();

  constructor(origins: Origin[], fetching: Fetch = (url, init) => fetch(url, init), maxPosts = MAX_POSTS) {
    this.#maxPosts = maxPosts;
    this.origins = origins;
    this.#fetch = fetching;
  }

  /** The replicas that have responded at least once since the web app was loaded. */
  get responsive(): Origin[] {
    return this.origins.filter(({ url }) => this.#hasResponded.has(url));
  }

  /** Returns the replicas in the order in which to ask them, with recently failed ones last. */
  order(): Origin[] {
    return [...this.origins].sort((a, b) => Number(this.#isAvoided(a)) - Number(this.#isAvoided(b)));
  }

  /** Returns true if this replica has recently failed or lied. */
  #isAvoided({ id }: Origin): boolean {
    return performance.now() - (this.#failedMs.get(id) ?? -Infinity) < AVOID_MS;
  }

  /**
   * Updates the replica IDs after a membership change, and drops replicas that have left. New
   * replicas are not added, because the web app may contact only those that existed when it was
   * loaded.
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

  getFrom(origin: Origin, path: string, timeoutMs = TIMEOUT_MS): Promise<Json> {
    return this.#get(origin, path, timeoutMs, PLAIN_JSON);
  }

  post(origin: Origin, path: string, body: unknown, timeoutMs: number): Promise<Json> {
    return this.#post(origin, path, body, timeoutMs, PLAIN_JSON);
  }

  /** Like `getFrom`, but requests a signed response in its binary format. */
  getSigned(origin: Origin, path: string): Promise<ResponseBody> {
    return this.#get(origin, path, TIMEOUT_MS, SIGNED_RESPONSE);
  }

  /** Like `post`, but requests a signed response in its binary format. */
  postForSigned(origin: Origin, path: string, body: unknown, timeoutMs: number): Promise<ResponseBody> {
    return this.#post(origin, path, body, timeoutMs, SIGNED_RESPONSE);
  }

  async #get<T>(origin: Origin, path: string, timeoutMs: number, format: Format<T>): Promise<T> {
    const response = await ask(this.#fetch, origin.url + path, { headers: format.headers }, timeoutMs, format);
    this.#hasResponded.add(origin.url);
    return response;
  }

  async #post<T>(origin: Origin, path: string, body: unknown, timeoutMs: number, format: Format<T>): Promise<T> {
    const line = this.#posts.get(origin.id) ?? { running: 0, waiting: [] };
    this.#posts.set(origin.id, line);
    if (line.running >= this.#maxPosts) {
      await new Promise<void>((resolve) => line.waiting.push(resolve));
    }
    line.running += 1;
    const headers = { ...format.headers, 'content-type': 'application/json' };
    const init = { method: 'POST', headers, body: JSON.stringify(body) };
    try {
      return await ask(this.#fetch, origin.url + path, init, timeoutMs, format);
    } finally {
      line.running -= 1;
      line.waiting.shift()?.();
    }
  }

  /**
   * Returns the first successful result of `attempt`. The next replica is tried when one fails or
   * is slow, and a replica that was overtaken is asked last for a while. Rejects with an
   * `AggregateError` if all replicas fail. `preferred` is asked before the others.
   */
  first<T>(attempt: (origin: Origin) => Promise<T>, hedgeMs = HEDGE_MS, preferred?: Origin): Promise<T> {
    const from = [...new Set([...(preferred === undefined ? [] : [preferred]), ...this.order()])];
    return new Promise((resolve, reject) => {
      const errors: unknown[] = [];
      const waited = new Set<Origin>();
      let asked = 0;
      let isDone = false;
      let timer: ReturnType<typeof setTimeout> | undefined;
      const askNext = () => {
        clearTimeout(timer);
        const origin = from[asked];
        const earlier = from.slice(0, asked);
        if (isDone || origin === undefined) {
          if (errors.length >= from.length) {
            reject(new AggregateError(errors));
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
            errors.push(error);
            askNext();
          },
        );
      };
      askNext();
    });
  }

  /** Requests `path` from all replicas, and returns the successful responses. */
  async getAll(path: string, timeoutMs = TIMEOUT_MS): Promise<{ json: Json; origin: Origin }[]> {
    const answers = await Promise.all(
      this.origins.map((origin) =>
        this.getFrom(origin, path, timeoutMs).then(
          (json) => ({ json, origin }),
          () => null,
        ),
      ),
    );
    return answers.filter((answer) => answer !== null);
  }
}

/** Returns the replicas that this web app can reach, starting with the one that served it. */
export function replicasOf(description: Json): Replicas {
  const own = { id: Number(field(description, 'me') ?? 0), url: baseUrl() };
  return new Replicas(different([own, ...reachableFrom(baseUrl(), originsIn(description))]));
}
