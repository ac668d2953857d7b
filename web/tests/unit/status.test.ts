import assert from 'node:assert/strict';
import test from 'node:test';
import { toHex } from '../../src/lib/bytes.ts';
import { parseJson } from '../../src/lib/json.ts';
import { readEvidence, readStatus } from '../../src/lib/status.ts';
import { digest } from '../../src/lib/verify/digest.ts';

const replica = '{"id":1,"reachable":true,"leader":true,"view":5,"committed":9,"executed":8,"behaviour":"honest"}';

test('a report is read, each replica once, and what has another type than it ought to have is not taken', () => {
  const odd = '{"id":2,"reachable":1,"view":null,"committed":{},"executed":-1,"behaviour":["<b>"]}';
  const status = readStatus(
    parseJson(`{"n":4,"f":1,"quorum":"3","replicas":[null,7,{},${replica},${replica},${odd}],"evidence":{}}`),
  );
  assert.deepEqual([status?.n, status?.f, status?.quorum, status?.evidence], [4, 1, 0, []]);
  const rest = { sitting_out: false, observer: false, repairing: false, clock_wrong: false, clock_ahead_us: null };
  assert.deepEqual(status?.replicas, [
    { id: 1, reachable: true, leader: true, view: 5, committed: 9, executed: 8, behaviour: 'honest', ...rest },
    { id: 2, reachable: false, leader: false, view: 0, committed: 0, executed: 0, behaviour: '', ...rest },
  ]);
  for (const text of ['null', '7', '[]', '{}', '{"replicas":{}}']) {
    assert.equal(readStatus(parseJson(text)), null, text);
  }
});

test('evidence is named by its bytes, whatever name it is shown under', () => {
  const id = toHex(digest(Uint8Array.of(1, 2)));
  assert.deepEqual(readEvidence(parseJson('{"id":"ab","accused":2,"view":null,"proof":"0102"}')), {
    id,
    accused: 2,
    proof: '0102',
  });
  for (const text of [
    'null',
    '{"accused":2}',
    '{"accused":2,"proof":7}',
    '{"accused":2,"proof":"xy"}',
    '{"accused":"2","proof":"01"}',
  ]) {
    assert.equal(readEvidence(parseJson(text)), null, text);
  }
});
