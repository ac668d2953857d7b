/**
 * The replicas' HTTP sides. Each is an untrusted gateway; when one does not answer, the next is
 * asked.
 */

import { type Json, JsonError, parseJson } from './json.ts';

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
/** An answer's characters at most. */
const MOST_CHARACTERS = 32 * 1024 * 1024;

/** A replica answered with a refusal. */
export class Refusal extends Error {
  readonly status: number;
  readonly code: string;
  constructor(status: number, code: string, message: string) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

/** A replica did not answer, or not in JSON. */
export class Unreachable extends Error {}

export type Origin = { id: number; url: string };

export type Fetch = (url: string, init: RequestInit) => Promise<Response>;

async function ask(fetching: Fetch, url: string, init: RequestInit, patienceMs: number): Promise<Json> {
  let status: number;
  let text: string;
  try {
    const response = await fetching(url, { ...init, cache: 'no-store', signal: AbortSignal.timeout(patienceMs) });
    status = response.status;
    text = await response.text();
  } catch {
    throw new Unreachable(`${new URL(url).host} does not answer`);
  }
  if (text.length > MOST_CHARACTERS) {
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
  // The hint beside the message is for people who call the interface themselves.
  const error = field(json, 'error');
  throw new Refusal(status, String(field(error, 'code') ?? status), String(field(error, 'message') ?? 'it refuses'));
}

/** A field of an object, if it is one and has it. */
export function field(value: Json | undefined, name: string): Json | undefined {
  const isObject = value !== null && typeof value === 'object' && !Array.isArray(value);
  return isObject && Object.hasOwn(value, name) ? value[name] : undefined;
}

/**
 * A name as a part of a path. Browsers take `.` and `..` there for steps from folder to folder,
 * percent-encoded or not: these two come behind a control character, which no name has.
 */
export function segment(name: string): string {
  return encodeURIComponent(name === '.' || name === '..' ? `\u0001${name}` : name);
}

/** The members' pages, as the committee names them. Not every member has one that others reach. */
export function originsIn(cluster: Json): Origin[] {
  const members = field(cluster, 'members');
  return (Array.isArray(members) ? members : []).flatMap((member) => {
    const [id, url] = [field(member, 'id'), field(member, 'http')];
    return typeof id === 'bigint' && typeof url === 'string' && url !== ''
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

/**
 * Of several failures the one that says most: a reason, else that there is no such thing, else that
 * nobody answers.
 */
function worst(troubles: readonly unknown[]): unknown {
  // 503: it is up and cannot serve now.
  const refusals = troubles.filter((trouble) => trouble instanceof Refusal && trouble.status < 500) as Refusal[];
  const last = troubles.at(-1) ?? new Unreachable('there is no replica to ask');
  return refusals.find(({ status }) => status !== 404) ?? refusals[0] ?? last;
}

export class Replicas {
  /** All of them, the one that served this page first. */
  readonly origins: Origin[];
  readonly #fetch: Fetch;
  readonly #silent = new Set<number>();
  readonly #posts = new Map<number, { running: number; waiting: (() => void)[] }>();

  constructor(origins: Origin[], fetching: Fetch = (url, init) => fetch(url, init)) {
    this.origins = origins;
    this.#fetch = fetching;
  }

  /** In the order in which to ask: those last found silent come last. */
  order(): Origin[] {
    const isSilent = (origin: Origin) => this.#silent.has(origin.id);
    return [...this.origins.filter((origin) => !isSilent(origin)), ...this.origins.filter(isSilent)];
  }

  mark(origin: Origin, answers: boolean): void {
    if (answers) {
      this.#silent.delete(origin.id);
    } else {
      this.#silent.add(origin.id);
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
   * The first answer. The next replica is asked when one fails, or takes its time. That there is no
   * such thing counts only if nobody else has it, or refuses it for another reason: a replica may
   * not have heard of it yet.
   */
  get(path: string, from: readonly Origin[] = this.order()): Promise<{ json: Json; origin: Origin }> {
    return new Promise((resolve, reject) => {
      const troubles: unknown[] = [];
      let [asked, isDone] = [0, false];
      let timer: ReturnType<typeof setTimeout> | undefined;
      const askNext = () => {
        clearTimeout(timer);
        const origin = from[asked];
        if (isDone || origin === undefined) {
          if (!isDone && troubles.length >= from.length) {
            reject(worst(troubles));
          }
          return;
        }
        asked += 1;
        timer = setTimeout(askNext, HEDGE_MS);
        this.getFrom(origin, path).then(
          (json) => {
            isDone = true;
            clearTimeout(timer);
            resolve({ json, origin });
          },
          (error: unknown) => {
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
