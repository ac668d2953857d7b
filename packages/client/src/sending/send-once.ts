import { randomSalt, type SignedRequest, signRequest } from '../client/request.ts';
import { type Outcome, submit } from '../client/submit.ts';
import type { CoreClient } from '../core-client.ts';
import { toHex } from '../encoding/bytes.ts';
import { entryOf, Outbox } from './outbox.ts';

/**
 * Stores a command and makes one attempt, for a service worker that cannot wait. If there is no
 * outcome, the key's next `Sender` continues. Throws if no sender has used the key in this browser.
 */
export async function sendOnce({ key, committee, replicas, describe }: CoreClient, payload: Uint8Array): Promise<Outcome> {
  const outbox = new Outbox(`${toHex(committee.cluster)}/${toHex(key.publicKey)}`);
  let request: SignedRequest;
  do {
    const nonce = (await outbox.known()) === null ? null : await outbox.peekNonce(Date.now());
    if (nonce === null) {
      throw new Error('no request number is available');
    }
    request = await signRequest(key, committee.clientDomain, BigInt(nonce), payload, null, randomSalt());
  } while (!(await outbox.storeSigned([entryOf(request, Date.now())])));
  const { outcome } = await submit(replicas, committee, key.publicKey, request, undefined, describe);
  if (outcome.kind === 'agreed' || outcome.kind === 'rejected') {
    await outbox.settle({ nonce: Number(request.nonce), isKept: false });
  }
  return outcome;
}
