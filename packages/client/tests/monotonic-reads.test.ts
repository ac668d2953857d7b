/** Reads through a gateway that lies, with one lying replica and one that has fallen behind. */

import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { Caller } from '../src/application/caller.ts';
import type { Services } from '../src/application/services.ts';
import { StatusTracker } from '../src/application/status.ts';
import { Watches } from '../src/application/watches.ts';
import { Replicas } from '../src/client/replicas.ts';
import { Trust } from '../src/committee/trust.ts';
import { CoreClient } from '../src/core-client.ts';
import { Writer } from '../src/encoding/borsh.ts';
import { bytesOf, toHex } from '../src/encoding/bytes.ts';
import { keyFromSecret } from '../src/storage/keys.ts';
import { signedDigest } from '../src/verify/answer.ts';
import { digest } from '../src/verify/digest.ts';
import type { Answer } from '../src/verify/format.ts';
import { Kind } from '../src/verify/signing.ts';
import { makeCluster, sign } from './support/cluster.ts';

const cluster = makeCluster('monotonic reads');
const QUERY = Uint8Array.of(7);

/** A response is the number of the block at which replica 1 gave it. Replica 0 names `claimed`. */
type State = { block: number; claimed: number };

function respond(question: string, { block, claimed }: State) {
  const answer = new Writer().u8(0).blob(Uint8Array.of(block)).bytes();
  const signatures = [claimed, block].map((sequence, replica) => ({
    ...sign(cluster, Kind.Answer, replica, signedDigest(digest(bytesOf(question)), digest(answer), { replica, sequence })),
    sequence,
  }));
  return { answer: toHex(answer), signatures };
}

function statement(replica: number, challenge: string, locked: number, mayVote: boolean) {
  const writer = new Writer().u16(replica).fixed(bytesOf(challenge), 16);
  [0, 0, locked, 0, 0].forEach((number) => writer.u64(BigInt(number)));
  const body = writer.bool(mayVote).fixed(new Uint8Array(7), 7).u32(0).u32(0).string('honest').bytes();
  return { body: toHex(body), signature: sign(cluster, Kind.Statement, replica, digest(body)).signature };
}

/** Gateway 0 is asked first. Each gateway responds with its own entry of `states`. */
function connect(context: TestContext, states: State[]) {
  const world = { states, locks: [0, 5, 100, 100], mayVote: true, replays: false, surveys: 0 };
  let push: ((state: State) => void) | undefined;
  const gateway = async (address: string | URL | Request, init?: RequestInit) => {
    const { hostname, pathname, searchParams } = new URL(String(address));
    if (pathname.endsWith('/statements')) {
      world.surveys += 1;
      const challenge = world.replays ? '00'.repeat(16) : (searchParams.get('challenge') ?? '');
      return Response.json({ statements: world.locks.map((lock, id) => statement(id, challenge, lock, world.mayVote)) });
    } else if (pathname.endsWith('/answers')) {
      return Response.json(respond(JSON.parse(String(init?.body)).question, world.states[Number(hostname.at(-1))] as State));
    } else if (pathname.endsWith('/watch')) {
      const [question] = JSON.parse(String(init?.body)).questions;
      const line = (state: State) => Buffer.from(`${JSON.stringify({ index: 0, response: respond(question, state) })}\n`);
      return new Response(new ReadableStream({ start: (stream) => void (push = (state) => stream.enqueue(line(state))) }));
    }
    const description = { presenter: '00'.repeat(32), link_key: '00'.repeat(32), time_us: Date.now() * 1_000 };
    return pathname.endsWith('/confirm') ? new Response() : Response.json(description);
  };
  context.mock.method(globalThis, 'fetch', gateway);
  const replicas = new Replicas(states.map((_, id) => ({ id, url: `http://gateway-${id}` })));
  const core = new CoreClient({ key: keyFromSecret(new Uint8Array(32)), trust: new Trust(replicas, cluster.committee) });
  const caller = new Caller(core, new StatusTracker(core, () => Promise.resolve(), 3_600_000));
  const blockOf = (answer: Answer) => ('done' in answer ? answer.done[0] : undefined);
  const read = async (isLatest = false) => blockOf((await caller.ask(QUERY, { isLatest })).answer);
  const watch = async () => {
    const shown: unknown[] = [];
    const stop = new AbortController();
    context.after(() => stop.abort());
    const services = { caller, replicas, membership: { committee: core.committee } } as Services;
    new Watches(services, 'stream', 3_600_000).add(QUERY, (answer) => shown.push(blockOf(answer)), stop.signal);
    await until(() => shown.length > 0 && push !== undefined);
    return { shown, push: (state: State) => push?.(state) };
  };
  return { world, read, watch };
}

async function until(isSo: () => boolean): Promise<void> {
  for (const endMs = Date.now() + 60_000; !isSo();) {
    assert.ok(Date.now() < endMs, 'the condition never became true');
    await new Promise((resolve) => setTimeout(resolve, 1));
  }
}

const honest = (block: number): State => ({ block, claimed: block });
/** The liar understates its block, so this response from block 100 proves only block 1. */
const UNDERSTATED = { block: 100, claimed: 1 };

test('a query never returns an older state than an earlier one did', async (context) => {
  const { world, read } = connect(context, [UNDERSTATED, honest(100)]);
  assert.equal(await read(), 100);
  world.states[0] = honest(5);
  assert.equal(await read(), 100);
});

test('a watch skips an older state, and still shows the next change', async (context) => {
  const { world, watch } = connect(context, [UNDERSTATED, honest(101)]);
  const { shown, push } = await watch();
  world.states[0] = honest(5);
  push(honest(5));
  await until(() => shown.length > 1);
  assert.deepEqual(shown, [100, 101]);
});

test('a liar that names a distant block stops neither queries nor watches', async (context) => {
  const exaggerated = (block: number) => ({ block, claimed: 2 ** 40 });
  const { world, read, watch } = connect(context, [exaggerated(100)]);
  world.locks = [2 ** 40, 100, 100, 100];
  const { shown, push } = await watch();
  world.states[0] = exaggerated(101);
  push(exaggerated(101));
  await until(() => shown.length > 1);
  assert.deepEqual([shown, await read()], [[100, 101], 101]);
});

test('honest responses need no status statements', async (context) => {
  const { world, read } = connect(context, [{ block: 100, claimed: 101 }]);
  await read();
  world.states[0] = honest(101);
  assert.deepEqual([await read(), world.surveys], [101, 0]);
});

// R10
test('the latest state needs new statements from a quorum of voting replicas', async (context) => {
  const { world, read } = connect(context, [honest(5), honest(100)]);
  assert.equal(await read(true), 100);
  for (const fault of [{ locks: [0, 5] }, { mayVote: false }, { replays: true }]) {
    Object.assign(world, { locks: [0, 5, 100, 100], mayVote: true, replays: false }, fault);
    await assert.rejects(read(true), /too few machines/);
  }
});
