/**
 * A user who sends the web app's HTTP requests. Every request must succeed, but no signature is
 * verified, so that the time goes to the replicas and not to this process.
 */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import * as ed25519 from '@noble/ed25519';
import type { Signer } from 'outvote-client/core';
import { bytesOf, toHex } from 'outvote-client/encoding';
import { signRequest } from 'outvote-client/test-support/protocol';
import { decodeCommittee, digest, Kind, signingBytes } from 'outvote-client/verify';
import { signNatively } from 'outvote-client/test-support/native';
import { readInvitation, ticketOf } from '../../../src/lib/chat/invitation.ts';
import { encodeOperation, type Operation } from '../../../src/lib/chat/operations.ts';
import { encodeQuery, type Query, signedBody, signedQuery } from '../../../src/lib/chat/queries.ts';
import type { Cluster } from './cluster.ts';

type Request = { method?: string; headers?: Record<string, string>; body?: string | Uint8Array };

export class WebUser {
  readonly #web: Cluster['web'];
  readonly #signer: Signer;
  #domain: Uint8Array = new Uint8Array();
  #nonce = 0n;

  private constructor(web: Cluster['web']) {
    const secret = randomBytes(32);
    this.#signer = { publicKey: ed25519.getPublicKey(secret), sign: (bytes) => Promise.resolve(signNatively(bytes, secret)) };
    this.#web = web;
  }

  /** Joins the lobby by the cluster's invitation link. */
  static async join({ web, link }: Cluster, name: string): Promise<WebUser> {
    const user = new WebUser(web);
    const invitation = readInvitation(link);
    assert(invitation, `${link} is not an invitation link`);
    user.#domain = decodeCommittee(bytesOf((await user.json<{ committee: string }>('cluster')).committee)).clientDomain;
    await user.submit(await user.signOperation({ kind: 'redeem-ticket', name }, ticketOf(invitation.seed)));
    return user;
  }

  /** Returns the body of the user's next request. */
  async signOperation(operation: Operation, author = this.#signer): Promise<string> {
    this.#nonce += 1n;
    const { bytes } = await signRequest(this.#signer, this.#domain, this.#nonce, encodeOperation(operation), author);
    return JSON.stringify({ request: toHex(bytes) });
  }

  /** Returns a signed query in hexadecimal. */
  async signQuery(query: Query): Promise<string> {
    const body = signedBody(this.#signer.publicKey, BigInt(Date.now()) * 1000n, encodeQuery(query));
    return toHex(signedQuery(body, await this.#signer.sign(signingBytes(this.#domain, Kind.Query, digest(body)))));
  }

  /** Submits a signed request, and returns the result in its receipt. */
  async submit(body: string): Promise<Uint8Array> {
    type Response = { receipt: { result: { answer: { done?: string } } } | null };
    const response = await this.json<Response>('submit', {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body,
    });
    return bytesOf(response.receipt?.result.answer.done ?? assert.fail(`a request failed: ${JSON.stringify(response)}`));
  }

  /** Opens the stream on which the web app receives new messages. The caller must destroy it. */
  async listen(): Promise<IncomingMessage> {
    const stream = await this.#open(`live?question=${await this.signQuery({ kind: 'my-rooms', seen: [], limit: 1 })}`, {});
    assert.equal(stream.statusCode, 200);
    return stream.resume();
  }

  async json<T>(route: string, request: Request = {}): Promise<T> {
    return JSON.parse((await this.bytes(route, request)).toString()) as T;
  }

  async bytes(route: string, request: Request): Promise<Buffer> {
    const response = await this.#open(route, request);
    const body = Buffer.concat((await response.toArray()) as Buffer[]);
    return response.statusCode === 200 ? body : assert.fail(`${route} failed: ${body.toString()}`);
  }

  #open(route: string, { body, ...options }: Request): Promise<IncomingMessage> {
    const { url, ca } = this.#web;
    return new Promise((resolve, reject) => {
      (ca === undefined ? http : https)
        .request(`${url}/api/v1/${route}`, { ...options, ca }, resolve)
        .on('error', reject)
        .end(body);
    });
  }
}
