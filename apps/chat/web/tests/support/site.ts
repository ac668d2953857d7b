/** An HTTPS server for the built web app below a path, which can change its version and fail. */

import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { type IncomingMessage, request as forward, type ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { extname, join } from 'node:path';
import type { Browser, LaunchOptions } from '@playwright/test';
import { createCertificate, launchBrowser } from './https.ts';

const DIST = '../dist';
const PATH = '/family/';
export const SITE = `https://chat.test${PATH}`;
const TYPES: Record<string, string> = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css' };
const integrityOf = (text: string) => `sha256-${createHash('sha256').update(text).digest('base64')}`;

/** Serves the built files as a replica behind a proxy would, and fails as a test instructs. */
export class Site {
  /** The build's ID, which is also its page's title. `released` has the released worker. */
  version = 'released';
  failure: number | 'silence' | 'reset' | null = null;
  /** A file that is served with the wrong content. */
  damaged = '';
  /** Stands for the headers that change with the committee. */
  header = 'first';
  /** The connections that got no response. */
  readonly silent: Socket[] = [];
  /**
   * API requests that match this pattern, as in `PUT api/…`, get no response. Meanwhile the replica
   * offers no pieces, so that chunks are uploaded in order and to paths of their own.
   */
  withheld: RegExp | null = null;
  /** The replica that answers API requests, and its content security policy. */
  #replica: { url: string; policy: string } | null = null;

  /** Runs `check` with a new site, and a browser that reaches it at `SITE`. */
  static async run(options: LaunchOptions, check: (site: Site, browser: Browser) => Promise<void>): Promise<void> {
    const site = new Site();
    const folder = await mkdtemp(join(tmpdir(), 'outvote-page-'));
    const certificate = await createCertificate(folder, ['chat.test']);
    const tls = { cert: readFileSync(certificate.cert), key: readFileSync(certificate.key) };
    const server = createServer(tls, (request, response) => site.#respond(request, response)).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const browser = await launchBrowser(options, certificate, { 'chat.test': (server.address() as AddressInfo).port });
    try {
      await check(site, browser);
    } finally {
      await browser.close();
      server.close().closeAllConnections();
      await rm(folder, { recursive: true, force: true });
    }
  }

  async useReplica(url: string): Promise<void> {
    this.#replica = { url, policy: (await fetch(url)).headers.get('content-security-policy') ?? '' };
  }

  #respond(request: IncomingMessage, response: ServerResponse): void {
    const { url = '', socket } = request;
    const path = url.slice(PATH.length) || 'index.html';
    if (this.failure === 'reset') {
      socket.destroy();
    } else if (this.failure === 'silence' || this.withheld?.test(`${request.method} ${path}`)) {
      this.silent.push(socket);
    } else if (this.withheld !== null && path.endsWith('/pieces')) {
      // The web app then sends the chunk whole, so that `withheld` can name it.
      request.resume().on('end', () => response.writeHead(409).end('{}'));
    } else if (this.failure === null && this.#replica !== null && path.startsWith('api/')) {
      proxy(request, response, `${this.#replica.url}/${path}`);
    } else if (typeof this.failure === 'number' || !/\.\w+$/.test(path) || !url.startsWith(PATH)) {
      response.writeHead(Number(this.failure) || 404).end('an error page');
    } else {
      const headers = {
        'content-type': TYPES[extname(path)] ?? 'image/png',
        'cache-control': 'no-store',
        'x-members': this.header,
        ...(this.#replica && { 'content-security-policy': this.#replica.policy }),
      };
      response.writeHead(200, headers).end(path === this.damaged ? 'damaged' : this.#content(path));
    }
  }

  /** Each version has its own title, and its own copy of the main style sheet. */
  #content(path: string): string | Buffer {
    const original = readFileSync(`${DIST}/index.html`, 'utf8');
    const [styles = ''] = /assets\/[\w-]+\.css/.exec(original) ?? [];
    const renamed = `assets/${this.version}.css`;
    const page = original.replace('<title>Outvote', `<title>${this.version}`).replace(styles, renamed);
    if (path !== 'notifications.js') {
      return path === 'index.html' ? page : readFileSync(`${DIST}/${/^assets\/[a-z]+\.css$/.test(path) ? styles : path}`);
    }
    if (this.version === 'released') {
      return readFileSync('tests/support/released-worker.js');
    }
    return readFileSync(`${DIST}/${path}`, 'utf8')
      .replace(integrityOf(original), integrityOf(page))
      .replace(new RegExp(`"${styles}"(:"[^"]+")`), `$&,"${renamed}"$1`)
      .replace(/"id":"\w+"/, `"id":"${this.version}"`);
  }
}

function proxy(request: IncomingMessage, response: ServerResponse, url: string): void {
  const { authorization, 'content-type': type = 'application/json' } = request.headers;
  const headers = { 'content-type': type, ...(authorization && { authorization }) };
  const forwarded = forward(url, { method: request.method, headers }, (answer) => {
    response.writeHead(answer.statusCode ?? 502, answer.headers);
    answer.on('error', () => response.destroy()).pipe(response);
  });
  response.on('close', () => forwarded.destroy());
  request.pipe(forwarded.on('error', () => response.destroy()));
}
