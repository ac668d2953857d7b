import assert from 'node:assert/strict';
import test from 'node:test';
import { digest } from 'outvote-client/verify';
import { committee, vote, votes } from 'outvote-client/test-support/evidence';
import { Cluster } from '../../src/state/cluster.svelte.ts';
import '../support/sender.ts';

test('evidence follows its liar through membership changes, until the liar leaves', async () => {
  const next = (before: typeof committee, places: number[]) => ({
    ...before,
    epoch: before.epoch + 1n,
    replicaDomain: digest(before.replicaDomain),
    members: places.flatMap((place) => before.members[place] ?? []),
    past: [...before.past, { committee: before, sequence: 1n, timeUs: 1n, id: new Uint8Array(), signers: [] }],
  });
  const moved = next(committee, [2, 1, 3]);
  const gone = next(moved, [2, 1]);
  const pageOf = async (current: typeof committee) => {
    const page = Object.assign(new Cluster(), { committee: current });
    await page.takeEvidence({ proof: votes(vote('one'), vote('two')), accused: 1n });
    return page;
  };
  const accused = ({ evidence }: Cluster) => evidence.map(({ check }) => check.accused);
  assert.deepEqual([accused(await pageOf(moved)), accused(await pageOf(gone))], [[0], []]);

  const open = await pageOf(committee);
  open.noticed = open.evidence[0]?.reported ?? null;
  open.catchLiar(2, 'signed', true);
  open.renumber(committee, moved);
  assert.deepEqual([accused(open), open.noticed?.accused, open.caught], [[0], 0, { 0: ['signed'] }]);
  open.renumber(moved, gone);
  assert.deepEqual([accused(open), open.noticed, open.caught], [[], null, {}]);
});
