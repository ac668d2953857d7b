/** Verifies and describes pending membership changes. */

import {
  areEqual,
  BorshError,
  bytesIn,
  count,
  field,
  type Json,
  listIn,
  Reader,
  textIn,
  toHex,
  Writer,
} from 'outvote-client/encoding';
import { type Committee, digest, isValid, Kind, MAX_MEMBERS, signingBytes } from 'outvote-client/verify';
import { codeOf } from './membership-request.ts';
import { plainName } from './profiles.ts';

/** Replicas keep this many pending changes for each member. */
const CHANGES_PER_MEMBER = 4;
const MAX_ADDRESSES = 4096;

export type PendingChange = {
  id: string;
  mode: Committee['mode'];
  leave: number[];
  /**
   * The joining replicas. `hasCopy` means that the replica signed that it has a copy of the state.
   */
  come: { name: string; code: string; hasCopy: boolean }[];
  approvedBy: number[];
};

/** Returns `null` if the bytes are malformed. */
function decode<T>(bytes: Uint8Array, read: (reader: Reader) => T): T | null {
  try {
    const reader = new Reader(bytes);
    const value = read(reader);
    reader.end();
    return value;
  } catch (error) {
    if (error instanceof BorshError) {
      return null;
    }
    throw error;
  }
}

const readChange = (reader: Reader) => ({
  mode: (['byzantine', 'federated'] as const)[reader.u8()],
  // The top byte holds the change's version.
  expiresUs: Number(BigInt.asUintN(56, reader.u64())),
  leave: reader.list(MAX_MEMBERS, () => reader.u16()),
  come: reader.list(MAX_MEMBERS, () => ({ key: reader.fixed(32), linkKey: reader.fixed(32) })),
});

const readAddress = (reader: Reader) => ({
  of: reader.fixed(32),
  by: reader.fixed(32),
  timeUs: reader.u64(),
  address: reader.blob(262),
  http: reader.blob(262),
  name: new TextDecoder().decode(reader.blob(64)),
});

/** The members whose approvals are valid. An honest replica relays no invalid one. */
async function approvers(approvals: Json | undefined, id: Uint8Array, committee: Committee): Promise<number[]> {
  const found = new Set<number>();
  for (const approval of listIn(approvals, committee.n)) {
    const replica = count(field(approval, 'replica')) ?? -1;
    const key = committee.members[replica]?.consensusKey;
    const body = key && digest(id, new Writer().u16(replica).bytes());
    const signature = bytesIn(field(approval, 'signature'));
    if (!key || !body || !(await isValid(key, signingBytes(committee.replicaDomain, Kind.ChangeApproval, body), signature))) {
      break;
    }
    found.add(replica);
  }
  return [...found];
}

/** The name that the first of these signers announced for a newcomer, or `''`. */
async function nameOf(key: Uint8Array, signers: Uint8Array[], addresses: Json[], committee: Committee): Promise<string> {
  for (const signer of signers) {
    const signed = addresses.find((one) => textIn(field(one, 'body')).startsWith(toHex(key) + toHex(signer)));
    const body = bytesIn(field(signed, 'body'));
    const signature = bytesIn(field(signed, 'signature'));
    const address = decode(body, readAddress);
    if (address && (await isValid(signer, signingBytes(committee.clientDomain, Kind.Address, digest(body)), signature))) {
      return plainName(address.name);
    }
  }
  return '';
}

async function check(reported: Json, addresses: Json[], committee: Committee, nowMs: number): Promise<PendingChange[]> {
  const bytes = bytesIn(field(reported, 'change'));
  const change = decode(bytes, readChange);
  const id = digest(bytes);
  if (change?.mode === undefined || change.expiresUs <= nowMs * 1_000) {
    return [];
  }
  const { mode, leave } = change;
  const approvedBy = await approvers(field(reported, 'approvals'), id, committee);
  if (approvedBy.length === 0 || !leave.every((place, at) => place > (leave[at - 1] ?? -1) && place < committee.n)) {
    return [];
  }
  const proposers = approvedBy.flatMap((replica) => committee.members[replica]?.consensusKey ?? []);
  const come = change.come.map(async ({ key, linkKey }) => {
    const consent = listIn(field(reported, 'consents'), MAX_MEMBERS).find((one) => areEqual(bytesIn(field(one, 'key')), key));
    const consented = signingBytes(committee.replicaDomain, Kind.Consent, digest(id, key));
    return {
      name: await nameOf(key, [key, ...proposers], addresses, committee),
      code: codeOf({ consensus_key: toHex(key), link_key: toHex(linkKey) }),
      hasCopy: await isValid(key, consented, bytesIn(field(consent, 'signature'))),
    };
  });
  return [{ id: toHex(id), mode, leave, come: await Promise.all(come), approvedBy }];
}

/** The changes in a response of `/api/v1/changes` that a member approved. It may be any JSON. */
export async function changesIn(response: Json, committee: Committee, nowMs = Date.now()): Promise<PendingChange[]> {
  const addresses = listIn(field(response, 'addresses'), MAX_ADDRESSES);
  const reported = listIn(field(response, 'changes'), CHANGES_PER_MEMBER * committee.n);
  return (await Promise.all(reported.map((one) => check(one, addresses, committee, nowMs)))).flat();
}

/** The web app's own wording for the `obstacle` codes in `/status`. */
const OBSTACLES = new Map([
  ['unreachable', 'the new machine does not respond at its address'],
  ['wrong-machine', 'a different machine responds at the new machine’s address'],
  ['lost-voting-state', 'the new machine has lost its data and must be set up again'],
  ['needs-snapshot', 'the new machine needs the backup (snapshot) that this chat started from'],
  ['different-state', 'the new machine’s copy of the chat differs from the others'],
  ['too-slow', 'the new machine copies the chat too slowly'],
  ['few-members-reach-it', 'too few machines can reach the new machine'],
  ['unconfirmed', 'the new machine’s owner has not confirmed the list of machines'],
  ['cannot-reach-members', 'the new machine cannot reach enough of the others'],
  ['copying', 'the new machine is copying the chat'],
  ['catching-up', 'the new machine is catching up'],
  ['too-few-members', 'too few machines are online'],
  ['previous-change', 'the previous change is not finished'],
  ['forbidden', 'this change of machines is not allowed'],
  ['next-members-not-ready', 'too few of the remaining machines are ready'],
]);

/** The entry for this change in a replica's unsigned `/status`. */
export function reportOf(change: PendingChange, status: Json): Json | undefined {
  return listIn(field(status, 'changes'), CHANGES_PER_MEMBER * MAX_MEMBERS).find((one) => field(one, 'id') === change.id);
}

/**
 * Why an approved change has not happened yet. The reason in `/status` is unsigned, so it only
 * selects one of the web app's sentences, which names its source.
 */
export function delayOf(change: PendingChange, status: Json): string {
  const obstacle = OBSTACLES.get(textIn(field(reportOf(change, status), 'obstacle')));
  if (obstacle !== undefined) {
    return `The server of this page reports that ${obstacle}.`;
  }
  return change.come.every(({ hasCopy }) => hasCopy)
    ? 'The machines are preparing the change.'
    : 'The new machine has not yet confirmed that it has a copy of the chat.';
}
