/** An HTTPS server in front of one real replica, which can lie about unconfirmed messages. */

import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import type { ReadableStream } from 'node:stream/web';
import { IS_FROM_CHECKOUT } from './page.ts';

const hex = (words: string) => Buffer.from(words).toString('hex');

export class NightGateway {
  /**
   * While this is set, the gateway adds these requests and altered ones to what the replica holds,
   * and lists them in reverse. It also submits each request at once, without waiting for its turn.
   */
  replayed: string[] | null = null;
  /** The false responses for `/api/v1/nonces/KEY`, by key. */
  readonly oldNonces = new Map<string, string>();
  /** The requests that were submitted through this gateway. */
  readonly submitted: string[] = [];
  /** The routes on which the gateway has lied. */
  readonly lies = new Set<string>();
  readonly #replica: string;
  readonly #server: Server;
  readonly #early = new Set<string>();
  #turns = 0;

  constructor(replica: string, tls: { cert: Buffer; key: Buffer }) {
    this.#replica = replica;
    this.#server = createServer(tls, (request, response) => void this.#serve(request, response).catch(() => response.destroy()));
  }

  /** Returns the port. */
  async listen(): Promise<number> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return (this.#server.address() as AddressInfo).port;
  }

  stop(): void {
    this.#server.close().closeAllConnections();
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = 'GET', url = '/' } = request;
    const gone = new AbortController();
    const [route = '', key = ''] = url.split('?')[0]?.split('/').slice(3) ?? [];
    response.on('close', () => gone.abort());
    const body = method === 'POST' ? await text(request) : null;
    if (route === 'submit') {
      this.submitted.push((JSON.parse(body ?? '') as { request: string }).request);
    }
    if (IS_FROM_CHECKOUT && !url.startsWith('/api/')) {
      const type = url === '/' ? 'html' : url.endsWith('.css') ? 'css' : 'javascript';
      response.setHeader('content-type', `text/${type}`).end(await readFile(`../dist${url === '/' ? '/index.html' : url}`));
      return;
    }
    const headers = { 'content-type': 'application/json', 'accept-encoding': 'identity' };
    const real = await fetch(this.#replica + url, { method, headers, body, signal: gone.signal });
    response.writeHead(
      real.status,
      Object.fromEntries([...real.headers].filter(([name]) => name.startsWith('content-') && name !== 'content-length')),
    );
    const lie = this.replayed !== null && real.ok ? await this.#lie(`${method} ${route}`, key, real) : undefined;
    if (lie !== undefined) {
      this.lies.add(route);
      response.end(lie);
    } else if (real.body === null) {
      response.end();
    } else {
      await pipeline(Readable.fromWeb(real.body as ReadableStream), response);
    }
  }

  #submitEarly(request: string): void {
    if (!this.#early.has(request)) {
      this.#early.add(request);
      const options = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ request }) };
      fetch(`${this.#replica}/api/v1/submit`, options).catch(() => undefined);
    }
  }

  async #lie(route: string, key: string, real: Response): Promise<string | undefined> {
    if (route === 'GET unconfirmed') {
      const { requests } = (await real.json()) as { requests: string[] };
      const altered = requests.filter((one) => one.includes(hex('true'))).map((one) => one.replace(hex('true'), hex('fake')));
      // An altered request comes first in every other response, and so takes the place of the real
      // one.
      const all = [...(this.replayed ?? []), ...requests.toReversed()];
      requests.forEach((request) => this.#submitEarly(request));
      return JSON.stringify({ requests: (this.#turns += 1) % 2 === 0 ? [...altered, ...all] : [...all, ...altered] });
    }
    const old = route === 'GET nonces' ? this.oldNonces.get(key) : undefined;
    this.oldNonces.delete(key);
    return old;
  }
}
