import assert from 'node:assert/strict';
import test from 'node:test';
import { COMMIT_PHASE, PREPARE_PHASE } from '../src/verify/bodies.ts';
import { checkEvidence } from '../src/verify/evidence.ts';
import { makeCluster } from './support/cluster.ts';
import { committee, headers, signedHeader, vote, votes } from './support/evidence.ts';

test('two proposals for one slot prove who made them', async () => {
  const check = await checkEvidence(headers(signedHeader(1n), signedHeader(2n)), committee);
  assert.deepEqual(check, { kind: 'proven', accused: 2, rule: 'two proposals for one slot', view: 6n, sequence: 9n });
});

test('two proposals prove who made them whatever epoch they name, as replicas have it', async () => {
  const check = await checkEvidence(headers(signedHeader(1n, 2, 7n), signedHeader(2n, 2, 7n)), committee);
  assert.ok(check.kind === 'proven' && check.accused === 2);
});

test('two votes for one slot prove who gave them', async () => {
  for (const [phase, rule] of [
    [PREPARE_PHASE, /two PREPARE/],
    [COMMIT_PHASE, /two COMMIT/],
  ] as const) {
    const check = await checkEvidence(votes(vote('a', { phase }), vote('b', { phase })), committee);
    assert.ok(check.kind === 'proven' && check.accused === 2);
    assert.match(check.rule, rule);
  }
});

test('what does not contradict itself proves nothing', async () => {
  const harmless = [
    votes(vote('a'), vote('a')),
    votes(vote('a'), vote('b', { view: 4n })),
    votes(vote('a'), vote('b', { sequence: 1202n })),
    votes(vote('a'), vote('b', { replica: 1 })),
    votes(vote('a'), vote('b', { phase: COMMIT_PHASE })),
    headers(signedHeader(1n), signedHeader(1n)),
    headers(signedHeader(1n), signedHeader(2n, 1)),
    headers(signedHeader(1n), signedHeader(2n, 2, 7n)),
  ];
  for (const proof of harmless) {
    assert.equal((await checkEvidence(proof, committee)).kind, 'unproven');
  }
});

test('what the accused did not sign proves nothing', async () => {
  assert.equal((await checkEvidence(votes(vote('a'), vote('b'), 1), committee)).kind, 'unproven');
  const other = await checkEvidence(votes(vote('a'), vote('b')), makeCluster('other').committee);
  assert.deepEqual(other, { kind: 'unproven', reason: 'one of its signatures is invalid' });
});

test('bytes that are no evidence prove nothing, and other kinds are said to be unchecked', async () => {
  const sound = votes(vote('a'), vote('b'));
  for (const proof of ['', 'zz', '00', '01', sound.slice(0, -2), `${sound}00`]) {
    assert.equal((await checkEvidence(proof, committee)).kind, 'unproven', proof.slice(0, 8));
  }
  assert.equal((await checkEvidence('02', committee)).kind, 'unchecked');
});
