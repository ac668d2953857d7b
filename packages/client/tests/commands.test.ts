/** Which commands leave the device, and with which nonces, while no gateway has an outcome. */

import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { BATCH } from '../src/application/batches.ts';
import { Commands } from '../src/application/commands.ts';
import { OutcomeUnknownError } from '../src/application/errors.ts';
import type { Services } from '../src/application/services.ts';
import { Replicas } from '../src/client/replicas.ts';
import { signRequest } from '../src/client/request.ts';
import { Trust } from '../src/committee/trust.ts';
import { CoreClient } from '../src/core-client.ts';
import { bytesOf, toHex } from '../src/encoding/bytes.ts';
import { Outbox } from '../src/sending/outbox.ts';
import type { SigningKey } from '../src/storage/keys.ts';
import { makeCluster } from './support/cluster.ts';

const { committee } = makeCluster('commands');
const cluster = toHex(committee.cluster);

async function until(isSo: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await isSo())) {
    await new Promise((resolve) => setImmediate(resolve));
  }
}

/** A device whose stored next nonce is 3. Each command is one byte. */
async function device(context: TestContext, seed: number, replicasNext = 3) {
  const key = {
    publicKey: new Uint8Array(32).fill(seed),
    sign: async () => new Uint8Array(64),
    isNew: false,
  } as unknown as SigningKey;
  const sent = new Set<string>();
  const replicas = new Replicas([{ id: 0, url: 'http://127.0.0.1:4000' }], async (_, { body }) => {
    const json = JSON.parse(String(body)) as { request: string; requests?: { request: string }[] };
    for (const bytes of (json.requests ?? [json]).map(({ request }) => bytesOf(request))) {
      sent.add(`nonce ${bytes[32]}: ${bytes.at(-65)}`);
    }
    return Response.json({ outcome: 'pending' });
  });
  const core = new CoreClient({ key, trust: new Trust(replicas, committee) });
  context.after(() => core.close());
  const caller = { nextNonce: async () => replicasNext, reached: () => undefined };
  const services = { core, replicas, caller, closed: core.closed, membership: { cluster, replaced: [], committee } };
  const commands = new Commands(services as unknown as Services, { key, author: null });
  const outbox = new Outbox(`${cluster}/${toHex(key.publicKey)}`);
  await outbox.advance(3);
  const execute = (byte: number, signal = core.closed) =>
    commands.execute(Uint8Array.of(byte), signal).catch((error: unknown) => error);
  const queued = async () => (await outbox.letters()).waiting.map(({ payload }) => payload[0]);
  return { key, core, commands, outbox, sent, execute, queued };
}

test('aborting cancels a queued command, but not one that was sent', async (context) => {
  const { core, commands, sent, execute, queued } = await device(context, 1);
  const call = new AbortController();
  const first = execute(1, call.signal);
  await until(() => sent.size === 1);
  const second = execute(2, call.signal);
  const third = execute(3);
  await until(async () => (await queued()).length === 2);
  call.abort('no longer wanted');
  assert.ok((await first) instanceof OutcomeUnknownError);
  assert.equal(await second, 'no longer wanted');
  assert.deepEqual(
    commands.pending().map(({ payload }) => payload[0]),
    [1, 3],
  );
  core.close();
  assert.ok((await third) instanceof OutcomeUnknownError);
  assert.deepEqual(await queued(), [3], 'closing leaves a command to the next visit');
});

test('a visit’s first batch does not trust a stored nonce that may come from an old copy', async (context) => {
  const { sent, execute } = await device(context, 2, 4);
  [1, 2].forEach((byte) => void execute(byte));
  await until(() => sent.size === 2);
  assert.deepEqual([...sent].sort(), ['nonce 4: 1', 'nonce 5: 2']);
});

test('commands that another tab has delivered settle in order, however many there are', async (context) => {
  const { commands, outbox, sent, execute } = await device(context, 5);
  const settled: number[] = [];
  const bytes = Array.from({ length: 2 * BATCH + 3 }, (_, at) => at);
  bytes.forEach((byte) => void execute(byte).then(() => settled.push(byte)));
  const call = new AbortController();
  const cancelled = execute(255, call.signal);
  await until(() => sent.size === BATCH);
  const { entries, waiting } = await outbox.letters();
  await Promise.all(entries.map(({ nonce }) => outbox.drop(nonce)));
  await Promise.all(waiting.slice(0, -2).map(({ id }) => outbox.failQueuedMessage(id)));
  // A cancelled call makes this tab look at the outbox once.
  call.abort();
  await cancelled;
  await until(() => settled.length >= bytes.length - 1);
  assert.deepEqual(settled, bytes.slice(0, -1));
  assert.equal(commands.pending().length, 1);
});

// M19, R13, R16
test('each stored request has a salt of its own, and no second signature', async (context) => {
  const { outbox, sent, execute } = await device(context, 4);
  [1, 1].forEach((byte) => void execute(byte));
  await until(() => sent.size === 2);
  const stored = (await outbox.waiting()).map(({ bytes }) => bytes ?? new Uint8Array());
  for (const bytes of stored) {
    assert.equal(toHex(bytes.subarray(40, 44)), '01000040');
    assert.equal(toHex(bytes.subarray(60, -64)), '00000100000001');
  }
  assert.equal(new Set(stored.map((bytes) => toHex(bytes.subarray(44, 60)))).size, 2);
});

// E5
test('a batch waits for the requests that an earlier release has stored', async (context) => {
  const { key, commands, outbox, sent, execute, queued } = await device(context, 3);
  const request = await signRequest(key, committee.clientDomain, 3n, Uint8Array.of(1), key);
  await outbox.storeSigned([{ ...request, nonce: 3, reservedAtMs: 0 }]);
  await commands.resume();
  void execute(2);
  let attempts = 0;
  // Each attempt begins only after the previous one has failed, so the queue has had its turn.
  await until(() => (attempts += Number(sent.delete('nonce 3: 1'))) === 2);
  assert.deepEqual([[...sent], await queued()], [[], [2]]);
});
