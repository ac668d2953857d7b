/** Answers and statements as replicas sign them, with the keys of a made-up committee. */

import { bytesOf, concat, fromHex, toHex, Writer } from 'outvote-client/encoding';
import { type Answer, attestationBytes, type Member, signedDigest } from 'outvote-client/test-support/protocol';
import { digest, keysOf, Kind, type Statement } from 'outvote-client/verify';
import { sign, type TestCluster } from 'outvote-client/test-support/cluster';
import { signNatively } from 'outvote-client/test-support/native';

export function answerBytes(answer: Answer): Uint8Array {
  const writer = new Writer();
  return (
    'done' in answer ? writer.u8(0).blob(answer.done) : writer.u8(1).string(answer.refused.code).string(answer.refused.message)
  ).bytes();
}

export function signAnswer(cluster: TestCluster, query: Uint8Array, answer: Answer, sequence: number, signers = [0, 1]) {
  const bytes = answerBytes(answer);
  const asked = digest(query);
  const id = digest(bytes);
  const signatures = signers.map((replica) => ({
    ...sign(cluster, Kind.Answer, replica, signedDigest(asked, id, { replica, sequence })),
    sequence,
  }));
  return { answer: toHex(bytes), signatures };
}

export type JsonResponse = { answer: string; signatures: { replica: number; sequence: number; signature: string }[] };

export const BINARY = 'application/octet-stream';

/** Converts a signed response, true or not, to the binary format that the web app requests. */
export function binaryOf({ answer, signatures }: JsonResponse): Uint8Array<ArrayBuffer> {
  const writer = new Writer().list(signatures, (to, { replica, sequence, signature }) =>
    to.u16(replica).u64(BigInt(sequence)).fixed(bytesOf(signature), 64),
  );
  return concat(writer.bytes(), bytesOf(answer));
}

/** An attestation that claims to be by `replica`, and is signed by `signer`. */
export function attest({ committee, secrets }: TestCluster, replica: number, facts: object, signer = replica) {
  const text = JSON.stringify(facts);
  const signature = signNatively(attestationBytes(committee, text), secrets[signer] as Uint8Array);
  return { key: keysOf(committee)[replica], text, signature: toHex(signature) };
}

/** The profile of a machine whose web server is at this URL. */
export function profileOf(url: string, name = '') {
  return { kind: 'profile', time_us: 1, name, address: 'machine.example:4100', http: new URL(url).host, pages: [], hosts: [] };
}

export function nonceOf(session: string, nonce: unknown, sequence = 0) {
  return { kind: 'next-nonce', session, sequence, next_nonce: nonce };
}

/** An entry of `/api/v1/changes` that replaces member 3. `signers` sign for `approvers`. */
export function signChange(cluster: TestCluster, newcomer: Member, approvers: number[], signers = approvers) {
  const writer = new Writer().u8(0).u64(BigInt(Date.now() + 3_600_000) * 1_000n);
  const change = writer.u32(1).u16(3).u32(1).fixed(newcomer.consensusKey, 32).fixed(newcomer.linkKey, 32).bytes();
  const approvals = approvers.map((replica, at) => ({
    ...sign(cluster, Kind.ChangeApproval, signers[at] ?? 0, digest(digest(change), new Writer().u16(replica).bytes())),
    replica,
  }));
  return { change: toHex(change), approvals, consents: [] };
}

/** What a member says whom nothing troubles. */
export function statementOf(replica: number, change: Partial<Statement> = {}): Statement {
  return {
    replica,
    challenge: '00'.repeat(16),
    timeUs: Date.now() * 1_000,
    executed: 0,
    locked: 0,
    committed: 0,
    view: 5,
    mayVote: true,
    isSittingOut: false,
    isRepairing: false,
    isClockWrong: false,
    doClocksAgree: true,
    clockAheadUs: null,
    datedUs: null,
    hears: [0, 1, 2, 3],
    accuses: [],
    behaviour: 'honest',
    ...change,
  };
}

export function signStatement(cluster: TestCluster, said: Statement, signer = said.replica) {
  const writer = new Writer().u16(said.replica).fixed(fromHex(said.challenge) ?? new Uint8Array(), 16);
  const number = (to: Writer, value: number) => to.u64(BigInt.asUintN(64, BigInt(value)));
  [said.timeUs, said.executed, said.locked, said.committed, said.view].forEach((value) => number(writer, value));
  [said.mayVote, said.isSittingOut, said.isRepairing, false, said.isClockWrong, said.doClocksAgree].forEach((flag) =>
    writer.bool(flag),
  );
  writer.option(said.clockAheadUs, number).option(said.datedUs, number);
  [said.hears, said.accuses].forEach((members) => writer.list(members, (to, id) => to.u16(id)));
  const body = writer.string(said.behaviour).bytes();
  return { body: toHex(body), signature: sign(cluster, Kind.Statement, signer, digest(body)).signature };
}
