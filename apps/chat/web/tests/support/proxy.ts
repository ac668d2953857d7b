/**
 * A proxy before each real replica. A page that is opened through the first one reaches the others
 * through theirs, and a test changes what passes.
 */

import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { keysOf } from 'outvote-client/verify';
import type { TestCluster } from 'outvote-client/test-support/cluster';
import { policy } from './built-app.ts';
import type { Demo } from './demo.ts';
import { freePorts } from './ports.ts';
import { allReplicas } from './sealed.ts';
import { attest, BINARY, binaryOf, type JsonResponse } from './signed.ts';

/** A demo, or other replicas whose directories are in `home`. */
type Reachable = Pick<Demo, 'url' | 'home'>;

const ALL = [0, 1, 2, 3];
/** The chat's queries by their numbers. */
const QUERIES: Record<number, string> = {
  0: 'rooms',
  5: 'name',
  6: 'key',
  8: 'rules',
  10: 'my rooms',
  11: 'entries',
  12: 'people',
  13: 'directory',
  14: 'file',
  15: 'summary',
  16: 'invitations',
  17: 'invitation',
  18: 'titles',
  20: 'devices',
  21: 'my devices',
  23: 'users of keys',
  24: 'seals',
  25: 'roster',
  26: 'rotations',
  27: 'shared keys',
  28: 'key requests',
  31: 'blob',
  32: 'storage',
  229: 'user profiles',
  230: 'picture',
  231: 'poll',
  232: 'twins',
};
/** Digits of a signed query before the query in it: its number, who, when, and a length. */
const SIGNED_HEAD = 2 * (1 + 32 + 8 + 4);

/** `route` is a query's name, `live` and an event's name, or the last part of the path. */
export type Passing = { replica: number; route: string; url: URL; text: string };
/** What the page gets: a text, or several in a row on a stream. With none it waits in vain. */
export type Filter = (passing: Passing) => string[] | Promise<string[]>;

/** A request that a filter refuses, as a replica that is busy would. */
export class Busy extends Error {}

export const truthful: Filter = ({ text }) => [text];

function routeOf({ pathname, searchParams }: URL): string {
  const query = searchParams.get('question') ?? '';
  const number = Number.parseInt(query.slice(query.startsWith('09') ? SIGNED_HEAD : 0).slice(0, 2), 16);
  const last = pathname.replace(/^\/(api\/v1\/)?/, '').split('/')[0] ?? '';
  return last === 'answers' ? (QUERIES[number] ?? `query ${number}`) : last;
}

export class Proxies {
  filter: Filter = truthful;
  /** Replicas whose streams are refused. */
  withoutStream: readonly number[] = [];
  /** Hears that a page begins to listen to this replica. */
  onListen: (replica: number) => void = () => undefined;
  /** Every route that a page asked for, but for its own files. */
  readonly routes = new Set<string>();
  readonly #demo: Reachable;
  readonly #port: number;
  #signers: Promise<TestCluster> | undefined;
  readonly #servers: Server[];
  readonly #streams = new Map<ServerResponse, number>();

  private constructor(demo: Reachable, port: number) {
    this.#demo = demo;
    this.#port = port;
    this.#servers = ALL.map((id) =>
      createServer((request, response) => {
        this.#serve(id, request, response).catch((error: unknown) =>
          error instanceof Busy && !response.headersSent ? response.writeHead(503).end('{}') : response.destroy(),
        );
      }),
    );
  }

  static async start(demo: Reachable): Promise<Proxies> {
    const proxies = new Proxies(demo, await freePorts());
    const listen = (server: Server, id: number) =>
      new Promise<void>((resolve) => server.listen(proxies.#port + id, '127.0.0.1', resolve));
    await Promise.all(proxies.#servers.map(listen));
    return proxies;
  }

  stop(): void {
    for (const server of this.#servers) {
      server.close();
      server.closeAllConnections();
    }
  }

  url(id: number): string {
    return `http://127.0.0.1:${this.#port + id}`;
  }

  /** Whether a page listens to this replica. */
  isHeard(replica: number): boolean {
    return [...this.#streams.values()].includes(replica);
  }

  /** Sends events that the replica never sent. */
  send(replica: number, event: string, texts: readonly string[]): void {
    for (const [stream, id] of this.#streams) {
      if (id === replica) {
        stream.write(texts.map((text) => `event: ${event}\ndata: ${text}\n\n`).join(''));
      }
    }
  }

  async #serve(replica: number, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const url = new URL(request.url ?? '/', this.#demo.url(replica));
    const route = routeOf(url);
    const isOwnFile = url.pathname === '/' || url.pathname.includes('.');
    if (!isOwnFile) {
      this.routes.add(route);
    }
    response.setHeader('access-control-allow-origin', this.url(0));
    response.setHeader('access-control-allow-headers', 'content-type, authorization');
    response.setHeader('access-control-allow-methods', 'GET, POST, PUT');
    response.setHeader('access-control-max-age', '600');
    response.setHeader('content-security-policy', policy(ALL.map((id) => this.url(id)).join(' ')));
    if (request.method === 'OPTIONS') {
      response.writeHead(204).end();
      return;
    }
    if (route === 'live' && this.withoutStream.includes(replica)) {
      throw new Busy();
    }
    const gone = new AbortController();
    response.on('close', () => gone.abort());
    const {
      method = 'GET',
      headers: { authorization },
    } = request;
    const headers = { 'content-type': 'application/json', ...(authorization !== undefined && { authorization }) };
    const body = ['POST', 'PUT'].includes(method) ? new Uint8Array(await buffer(request)) : null;
    const answer = await fetch(url, { method, headers, body, signal: gone.signal });
    response.setHeader('content-type', answer.headers.get('content-type') ?? 'text/plain');
    if (route === 'live' && answer.ok) {
      await this.#stream(replica, url, answer, response);
      return;
    }
    // Latin-1 keeps a blob's bytes as they are.
    const encoding = route === 'blobs' ? 'latin1' : 'utf8';
    let text = Buffer.from(await answer.arrayBuffer()).toString(encoding);
    if (route === 'cluster') {
      text = text.replace(/http:\/\/127\.0\.0\.1:\d+/g, (own) => this.url(ALL.findIndex((id) => this.#demo.url(id) === own)));
    }
    if (route === 'profiles' && answer.ok) {
      text = await this.#atProxies(text);
    }
    const [changed] = answer.ok && !isOwnFile ? await this.filter({ replica, route, url, text }) : [text];
    if (changed !== undefined && answer.ok && request.headers.accept === BINARY && url.pathname.endsWith('/answers')) {
      // Filters edit a signed response as JSON, and the page gets the result in its own format.
      response.setHeader('content-type', BINARY).end(binaryOf(JSON.parse(changed) as JsonResponse));
    } else if (changed !== undefined) {
      response.writeHead(answer.status).end(changed, encoding);
    }
  }

  /** The profiles that the replicas would sign if the proxies' addresses were in their settings. */
  async #atProxies(response: string): Promise<string> {
    const signers = await (this.#signers ??= allReplicas(this.#demo));
    const { attestations } = JSON.parse(response) as { attestations: { key: string; text: string }[] };
    const moved = attestations.map(({ key, text }) => {
      const id = keysOf(signers.committee).indexOf(key);
      return attest(signers, id, { ...(JSON.parse(text) as object), http: new URL(this.url(id)).host });
    });
    return JSON.stringify({ attestations: moved });
  }

  async #stream(replica: number, url: URL, answer: Response, response: ServerResponse): Promise<void> {
    response.flushHeaders();
    this.#streams.set(response, replica);
    response.on('close', () => this.#streams.delete(response));
    this.onListen(replica);
    let rest = '';
    for await (const part of answer.body?.pipeThrough(new TextDecoderStream()) ?? []) {
      const events = (rest + part).split('\n\n');
      rest = events.pop() ?? '';
      for (const [, event = '', text = ''] of events.map((one) => /^event: (.*)\ndata: (.*)$/s.exec(one) ?? [])) {
        const texts = await this.filter({ replica, route: `live ${event}`, url, text });
        response.write(texts.map((one) => `event: ${event}\ndata: ${one}\n\n`).join(''));
      }
    }
    response.end();
  }
}
