/**
 * Four gateways of a made-up cluster, each of which may lie to the page as its test tells it to.
 * They hold the replicas' keys, so that what they do not tamper with is soundly signed. For tests
 * of the page against hostile servers only: the real replicas are tested by starting the real
 * program.
 */

import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { buffer } from 'node:stream/consumers';
import * as ed25519 from '@noble/ed25519';
import type { Page } from '@playwright/test';
import { areEqual, fromHex, Reader, toHex, utf8 } from 'outvote-client/encoding';
import { type Answer, type OperationPart, signRequest } from 'outvote-client/test-support/protocol';
import { digest, Kind, readRequestHead, signingBytes, type Statement } from 'outvote-client/verify';
import { writeInvitation } from '../../src/lib/chat/invitation.ts';
import { encodeOperation, type Operation } from '../../src/lib/chat/operations.ts';
import { encodeQuery } from '../../src/lib/chat/queries.ts';
import { CURRENT_RULES } from '../../src/lib/chat/source.ts';
import { BlobReplicas } from './blob-replicas.ts';
import { policy, sendFile } from './built-app.ts';
import { register } from './page.ts';
import { Chat, POSITION, type Shown, timeOf } from './chat.ts';
import { makeReceipt, type TestCluster, write } from 'outvote-client/test-support/cluster';
import { signNatively, verifyNatively } from 'outvote-client/test-support/native';
import { freePorts } from './ports.ts';
import { type Changes, Queries } from './queries.ts';
import { answerBytes, attest, BINARY, binaryOf, nonceOf, profileOf, signAnswer, signStatement, statementOf } from './signed.ts';

const ALL = [0, 1, 2, 3];
const STATEMENTS_MS = 500;
/** The secret key of somebody who writes without a page. */
const STRANGER = new Uint8Array(32).fill(5);

export type { Shown };
/**
 * A gateway signs the answers that it would give itself. So `messages` and `rooms` deceive the page
 * if two gateways tell the same lie, and do not if one does.
 */
export type Lie = Changes & {
  /** What is answered to a submission, once it says so. */
  submit?: (answer: string) => string | Promise<string>;
  /** Its stream tells of no message. */
  isSilent?: boolean;
  receipt?: (receipt: string) => string;
  cluster?: (json: Record<string, unknown>) => Record<string, unknown>;
  /** Its response on these routes of `/api/v1/`, instead of the true one. */
  routes?: Partial<Record<'profiles' | 'nonces' | 'changes', (url: URL) => unknown>>;
  /** What it signs of itself. */
  says?: Partial<Statement>;
};

type Entry = { payload: Uint8Array; session: Uint8Array; author: Uint8Array; nonce: bigint; request: Uint8Array };

function decodeRequest(bytes: Uint8Array, cluster: TestCluster): Entry {
  const reader = new Reader(bytes);
  const { session, nonce, count } = readRequestHead(reader);
  const author = reader.option(() => reader.fixed(32 + 64).slice(0, 32)) ?? session;
  const query = reader.bool();
  const payload = reader.blob(1 << 20);
  const signature = reader.fixed(64);
  reader.end();
  const request = digest(bytes.slice(0, -64));
  const signed = signingBytes(cluster.committee.clientDomain, Kind.Request, request);
  if (count !== 1 || query || !verifyNatively(session, signed, signature)) {
    throw new Error('no valid request');
  }
  return { payload, session, author, nonce, request };
}

const openFragment = (page: Page, fragment: string) => page.evaluate((hash) => void (location.hash = hash), fragment);

export class Gateways {
  readonly lies: Lie[] = [{}, {}, {}, {}];
  readonly chat = new Chat();
  /** The chat's rules version. Call `upgrade` to raise it while pages are open. */
  version = CURRENT_RULES;
  /** When the next message is agreed, if a test sets the clock. */
  clockUs: bigint | null = null;
  /** Whether pages are served with the policy that the real replicas serve them with. */
  hasPolicy = true;
  readonly #cluster: TestCluster;
  readonly #blobs: BlobReplicas;
  #port: number;
  readonly #outcomes = new Map<string, string>();
  readonly #streams = new Map<ServerResponse, number>();
  readonly #servers = new Map<number, Server>();
  readonly #hanging = new Set<number>();
  #ordered = 0;
  #reports: ReturnType<typeof setInterval> | undefined;

  /** Without a port, free ones are looked for at the start. */
  constructor(cluster: TestCluster, port = 0) {
    this.#cluster = cluster;
    this.#blobs = Object.assign(new BlobReplicas(cluster), { acceptsPieces: true });
    this.#port = port;
  }

  async start(): Promise<void> {
    this.#port ||= await freePorts();
    this.#reports ??= setInterval(() => this.report(), STATEMENTS_MS).unref();
    for (let id = 0; id < 4; id += 1) {
      await this.startOne(id);
    }
  }

  async startOne(id: number): Promise<void> {
    const server = createServer((request, response) => {
      this.#serve(id, request, response).catch((error: unknown) => {
        response.writeHead(400, { 'content-type': 'application/json' });
        response.end(JSON.stringify({ error: { code: 'bad', message: String(error), hint: '' } }));
      });
    });
    this.#servers.set(id, server);
    await new Promise<void>((resolve) => server.listen(this.#port + id, '127.0.0.1', resolve));
  }

  /** Its connections break, as when the process is killed. */
  async stopOne(id: number): Promise<void> {
    const server = this.#servers.get(id);
    this.#servers.delete(id);
    server?.closeAllConnections();
    await new Promise((resolve) => (server === undefined ? resolve(null) : server.close(resolve)));
  }

  /** From now on it answers nothing, and keeps its connections, as a process that stands still. */
  hang(id: number): void {
    this.#hanging.add(id);
  }

  async stop(): Promise<void> {
    clearInterval(this.#reports);
    this.#reports = undefined;
    for (const id of [...this.#servers.keys()]) {
      await this.stopOne(id);
    }
  }

  get messages(): Shown[] {
    return this.chat.messages;
  }

  /** The latest block. Tests also put messages into the chat without a request. */
  get #sequence(): number {
    return Math.max(this.#ordered, this.messages.at(-1)?.sequence ?? 0);
  }

  /** Those that take part. */
  get #present(): number[] {
    return ALL.filter((id) => this.#servers.has(id) && !this.#hanging.has(id));
  }

  get port(): number {
    return this.#port;
  }

  url(id: number): string {
    return `http://127.0.0.1:${this.#port + id}`;
  }

  /** How many pages listen to this one. */
  streams(id: number): number {
    return [...this.#streams.values()].filter((other) => other === id).length;
  }

  /** Each stream tells how things stand now. */
  report(): void {
    this.#send(this.#present, () => `event: statements\ndata: ${write(this.#statements())}`);
  }

  /** The streams tell of this message. */
  tell({ room, index }: Shown): void {
    // What stands in a closed room is told to nobody: its members ask for it.
    const isHinted = this.version === 1 || this.chat.rooms.get(room)?.access === 'invite-only';
    const range = index === 0 ? { limit: 100 } : { after: index - 1, limit: 100 };
    const entries = (id: number) => ({
      room,
      after: null,
      ...range,
      ...this.#answer(id, encodeQuery({ kind: 'entries', room, ...range })),
    });
    this.#send(
      this.#present.filter((id) => this.lies[id]?.isSilent !== true),
      (id) =>
        isHinted
          ? `event: room\ndata: ${write({ room, sequence: this.#sequence })}`
          : `event: entries\ndata: ${write(entries(id))}`,
    );
  }

  #send(from: readonly number[], event: (id: number) => string): void {
    for (const [stream, id] of this.#streams) {
      if (from.includes(id)) {
        stream.write(`${event(id)}\n\n`);
      }
    }
  }

  /** Opens an invitation in a page that shows the first screen. */
  async invite(page: Page): Promise<void> {
    const { cluster } = this.#cluster.committee;
    await page.locator('.hello').waitFor();
    await openFragment(page, writeInvitation({ cluster, seed: new Uint8Array(32).fill(1), inviter: new Uint8Array(32) }));
  }

  /** Takes a name, with an invitation if one is needed, and returns to the room in the address. */
  async register(page: Page, name: string): Promise<void> {
    const { hash } = new URL(page.url());
    if (!this.#cluster.committee.demo) {
      await this.invite(page);
    }
    await register(page, name);
    if (hash !== '') {
      await openFragment(page, hash);
    }
  }

  /** Activates the current rules in a new block. */
  upgrade(): void {
    this.version = CURRENT_RULES;
    this.#ordered = this.#sequence + 1;
  }

  /** Somebody without a page says this. */
  async say(room: string, text: string): Promise<void> {
    await this.act(STRANGER, { kind: 'post', room, text });
  }

  /** Registers a member of the lobby who has no page. Returns a function that posts as them. */
  async addUser(name: string): Promise<(room: string, text: string) => Promise<void>> {
    const secret = digest(utf8(name));
    await this.act(secret, { kind: 'register', name });
    const room = 'lobby';
    await this.act(secret, this.chat.rooms.has(room) ? { kind: 'join', room } : { kind: 'create-room', room, access: 'public' });
    return (room, text) => this.act(secret, { kind: 'post', room, text });
  }

  /** Somebody with this secret key does this, without a page. */
  async act(secret: Uint8Array, operation: Operation): Promise<void> {
    const sign = (bytes: Uint8Array) => Promise.resolve(signNatively(bytes, secret));
    const signer = { publicKey: ed25519.getPublicKey(secret), sign };
    const request = await signRequest(
      signer,
      this.#cluster.committee.clientDomain,
      BigInt(this.#sequence + 1),
      encodeOperation(operation),
    );
    this.#submit(request.bytes);
  }

  async #serve(id: number, request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (this.#hanging.has(id)) {
      return;
    }
    const url = new URL(request.url ?? '/', this.url(id));
    const origins = [0, 1, 2, 3].map((other) => this.url(other)).join(' ');
    response.setHeader('access-control-allow-origin', request.headers.origin ?? '*');
    response.setHeader('access-control-allow-headers', 'content-type, authorization');
    response.setHeader('access-control-allow-methods', 'GET, POST, PUT');
    response.setHeader('access-control-max-age', '600');
    if (this.hasPolicy) {
      response.setHeader('content-security-policy', policy(origins));
    }
    if (request.method === 'OPTIONS') {
      response.writeHead(204).end();
    } else if (url.pathname === '/api/v1/live') {
      response.writeHead(200, { 'content-type': 'text/event-stream' });
      response.write(`event: statements\ndata: ${write(this.#statements())}\n\n`);
      this.#streams.set(response, id);
      response.on('close', () => this.#streams.delete(response));
    } else if (url.pathname === '/api/v1/submit') {
      const chunks: Buffer[] = [];
      for await (const chunk of request) {
        chunks.push(chunk as Buffer);
      }
      const body = JSON.parse(Buffer.concat(chunks).toString()) as { request: string };
      const answer = this.#submit(fromHex(body.request) ?? new Uint8Array());
      this.#json(response, await (this.lies[id]?.submit ?? String)(answer));
    } else if (url.pathname.startsWith('/api/v1/blobs/')) {
      const headers = { authorization: `Query ${url.pathname.split('/')[4]}` };
      const init = { method: request.method ?? 'GET', body: new Uint8Array(await buffer(request)), headers };
      const answer = await this.#blobs.respond(`http://replica-${id}.test${url.pathname}`, init);
      response.writeHead(answer.status).end(Buffer.from(await answer.arrayBuffer()));
    } else if (url.pathname === '/api/v1/answers') {
      const answer = this.#answer(id, fromHex(url.searchParams.get('question') ?? '') ?? new Uint8Array());
      response.setHeader('content-type', BINARY).end(binaryOf(answer));
    } else if (url.pathname.startsWith('/api/')) {
      this.#json(response, this.#get(id, url));
    } else {
      sendFile(response, url.pathname);
    }
  }

  #json(response: ServerResponse, text: string): void {
    response.setHeader('content-type', 'application/json');
    response.statusCode = text.includes('"error"') ? 404 : 200;
    response.end(text);
  }

  #statements(challenge = '00'.repeat(16)) {
    const now = { challenge, executed: this.#sequence, locked: this.#sequence, committed: this.#sequence, hears: this.#present };
    return {
      statements: this.#present.map((id) => signStatement(this.#cluster, statementOf(id, { ...now, ...this.lies[id]?.says }))),
    };
  }

  #get(id: number, url: URL): string {
    const [, , , what = ''] = url.pathname.split('/');
    const missing = '{"error":{"code":"not-found","message":"there is no such thing","hint":""}}';
    const { committee, bytes } = this.#cluster;
    const lie = this.lies[id]?.routes?.[what as 'profiles'];
    if (lie !== undefined) {
      return write(lie(url));
    }
    const attested = (facts: (signer: number) => object) =>
      write({ attestations: this.#present.map((signer) => attest(this.#cluster, signer, facts(signer))) });
    switch (what) {
      case 'cluster': {
        const members = [0, 1, 2, 3].map((other) => ({ id: other, http: this.url(other) }));
        const json = { cluster: toHex(committee.cluster), me: id, demo: committee.demo, members, committee: toHex(bytes) };
        return write((this.lies[id]?.cluster ?? ((same) => same))(json));
      }
      case 'statements':
        return write(this.#statements(url.searchParams.get('challenge') ?? undefined));
      case 'profiles':
        return attested((signer) => profileOf(this.url(signer)));
      case 'nonces':
        return attested(() => nonceOf(url.pathname.slice(-64), 1, this.#sequence));
      case 'receipt-pages':
        // The web app fetches the receipts that a page lacks one by one.
        return write({ shared: [], receipts: [] });
      case 'receipts': {
        const found = this.messages.find((message) => String(message.sequence) === url.searchParams.get('sequence'));
        return found === undefined ? missing : (this.lies[id]?.receipt ?? String)(found.receipt);
      }
      default:
        return missing;
    }
  }

  /** This gateway's answer, with its own signature and that of another one that says the same. */
  #answer(id: number, query: Uint8Array) {
    const answer = this.#reply(id, query);
    const isTruthful = (one: number) => (this.lies[one]?.messages ?? this.lies[one]?.rooms) === undefined;
    const isSame = (one: number) =>
      (isTruthful(id) && isTruthful(one)) || areEqual(answerBytes(this.#reply(one, query)), answerBytes(answer));
    const other = ALL.find((one) => one !== id && isSame(one));
    return signAnswer(this.#cluster, query, answer, this.#sequence, other === undefined ? [id] : [id, other]);
  }

  /** The answer to a query, which its asker may have signed. */
  #reply(id: number, query: Uint8Array): Answer {
    const reader = new Reader(query);
    const asked = (asker: string) => new Queries(this.chat, this.version, asker, this.lies[id] ?? {});
    if (reader.u8() !== 9 || this.version === 1) {
      return asked('').answer(query);
    }
    const asker = reader.fixed(32);
    reader.u64();
    const inner = reader.blob(1 << 20);
    const signed = signingBytes(this.#cluster.committee.clientDomain, Kind.Query, digest(query.slice(1, -64)));
    if (!verifyNatively(asker, signed, reader.fixed(64))) {
      throw new Error('the query is not signed by who asks it');
    }
    return asked(toHex(asker)).answer(inner);
  }

  #submit(bytes: Uint8Array): string {
    const entry = decodeRequest(bytes, this.#cluster);
    const known = this.#outcomes.get(toHex(entry.request));
    if (known !== undefined) {
      return known;
    }
    this.#ordered = this.#sequence + 1;
    const sequence = BigInt(this.#sequence);
    const timeUs = this.clockUs ?? timeOf(this.#sequence);
    const { answer, message } = this.chat.apply(entry.payload, toHex(entry.session), this.#sequence, timeUs);
    const operation: OperationPart = { ...entry, index: 0, query: false };
    const kind = 'refused' in answer ? 'refused' : 'applied';
    const receipt = makeReceipt(this.#cluster, { operation, answer, kind, sequence, position: POSITION, timeUs });
    const said =
      'refused' in answer
        ? `"outcome":"rejected","code":"${answer.refused.code}"`
        : `"outcome":"committed","sequence":${sequence},"answer":{}`;
    const outcome = `{${said},"receipt":${receipt}}`;
    this.#outcomes.set(toHex(entry.request), outcome);
    if (message !== null) {
      message.receipt = receipt;
      this.messages.push(message);
      this.tell(message);
    }
    return outcome;
  }
}

/** Bytes that look signed and are not. */
export function forged(receipt: string): string {
  return receipt.replace(
    /("replies":\[\{"replica":\d+,"signature":")(..)/,
    (_, head: string, byte: string) => head + (byte === '00' ? '01' : '00'),
  );
}
