/** A person with an older program: it hands in operations, and seals nothing. */

import * as ed25519 from '@noble/ed25519';
import type { Signer } from 'outvote-client/core';
import { bytesOf, toHex, utf8 } from 'outvote-client/encoding';
import { signRequest } from 'outvote-client/test-support/protocol';
import { type Committee, decodeCommittee, digest } from 'outvote-client/verify';
import { readInvitation, ticketOf } from '../../src/lib/chat/invitation.ts';
import { encodeOperation, type Operation } from '../../src/lib/chat/operations.ts';
import { signNatively } from 'outvote-client/test-support/native';

export async function committeeAt(url: string): Promise<Committee> {
  const { committee } = (await (await fetch(`${url}/api/v1/cluster`)).json()) as { committee: string };
  return decodeCommittee(bytesOf(committee));
}

export class Client {
  readonly signer: Signer;
  readonly #url: string;
  readonly #domain: Uint8Array;
  #nonce = 0n;

  private constructor(url: string, domain: Uint8Array, name: string) {
    const secret = digest(utf8(name));
    this.signer = { publicKey: ed25519.getPublicKey(secret), sign: (bytes) => Promise.resolve(signNatively(bytes, secret)) };
    this.#url = url;
    this.#domain = domain;
  }

  /** Takes this name: in a demonstration, or by a link into an open room. */
  static async register(url: string, name: string, link = ''): Promise<Client> {
    const client = new Client(url, (await committeeAt(url)).clientDomain, name);
    const seed = readInvitation(link)?.seed;
    await (seed ? client.act({ kind: 'redeem-ticket', name }, ticketOf(seed)) : client.act({ kind: 'register', name }));
    return client;
  }

  /** With the author's own signature. Throws unless it is agreed. */
  async act(operation: Operation, author = this.signer): Promise<void> {
    this.#nonce += 1n;
    const { bytes } = await signRequest(this.signer, this.#domain, this.#nonce, encodeOperation(operation), author);
    const asked = {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ request: toHex(bytes) }),
    };
    const said = (await (await fetch(`${this.#url}/api/v1/submit`, asked)).json()) as { outcome?: string };
    if (said.outcome !== 'committed') {
      throw new Error(`${operation.kind}: ${JSON.stringify(said).slice(0, 400)}`);
    }
  }

  /** A closed room of before, which belongs to the person with this name, too. */
  async handOver(room: string, owner: string): Promise<void> {
    const { key } = (await (await fetch(`${this.#url}/api/v1/names/${owner}`)).json()) as { key: string };
    await this.act({ kind: 'invite', room, member: bytesOf(key) });
    await this.act({ kind: 'set-role', room, person: bytesOf(key), role: 'owner' });
  }
}
