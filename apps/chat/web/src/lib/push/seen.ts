/** `Seen` tells the replicas that a device needs no push for the messages up to a block. */

import type { Origin, Replicas, Signer } from 'outvote-client/core';
import { concat, field, type Json, toHex, utf8, Writer } from 'outvote-client/encoding';
import { digest, Kind, signingBytes } from 'outvote-client/verify';

const TIMEOUT_MS = 3_000;

/** One replica's unsigned report on this device's subscription. `error` is a code, or `''`. */
export type PushReport = { subscription: string; error: string };

type Client = { replicas: Replicas; key: Signer; committee: { clientDomain: Uint8Array } };

async function prepare({ replicas, key, committee }: Client, block: number, isFocused: boolean) {
  const body = new Writer().fixed(key.publicKey, 32).u64(BigInt(block)).bool(isFocused).bytes();
  const signature = await key.sign(signingBytes(committee.clientDomain, Kind.Query, digest(utf8('outvote seen'), body)));
  return (origin: Origin) => replicas.post(origin, '/api/v1/seen', { seen: toHex(concat(body, signature)) }, TIMEOUT_MS);
}

/** The replicas that have not yet responded to an acknowledgement. */
const busy = new WeakSet<Origin>();

/**
 * Acknowledges `block`, which must be verified. `isFocused` extends that to all of the user's
 * devices. The acknowledgement goes to every reachable replica, because a liar could drop it, and
 * the others would then slow down their pushes.
 */
export async function sendSeen(client: Client, block: number, isFocused: boolean): Promise<void> {
  const post = await prepare(client, block, isFocused);
  // Requests must not pile up behind a replica that hangs.
  const origins = client.replicas.origins.filter((origin) => !busy.has(origin));
  origins.forEach((origin) => busy.add(origin));
  await Promise.allSettled(origins.map((origin) => post(origin).finally(() => busy.delete(origin))));
}

/**
 * U19: acknowledges the unconfirmed messages up to the one with this `withdrawal` index. Older
 * replicas would take it for a block, so the chat must use rules version 10 or later.
 */
export async function sendSeenUnconfirmed(client: Client, withdrawal: number, isFocused: boolean): Promise<void> {
  await Promise.allSettled(client.replicas.responsive.map(await prepare(client, withdrawal, isFocused)));
}

/** Asks every reachable replica how its pushes to this device fare. This acknowledges nothing. */
export async function fetchPushReports(client: Client): Promise<PushReport[]> {
  const text = (json: Json | undefined) => (typeof json === 'string' ? json : '');
  const responses = await Promise.allSettled(client.replicas.origins.map(await prepare(client, 0, false)));
  return responses
    .flatMap((response) => (response.status === 'fulfilled' ? [response.value] : []))
    .map((json) => ({ subscription: text(field(json, 'subscription')), error: text(field(field(json, 'error'), 'code')) }));
}
