/** Which responses the web app accepts, and which replicas it blames for the others. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { describeRejection } from '../../src/lib/client/rejections.ts';
import { MAX_ANSWER_BYTES, RejectedError, Replicas, UnreachableError } from 'outvote-client/core';
import { utf8 } from 'outvote-client/encoding';
import { QueryClient } from 'outvote-client/test-support/protocol';
import { Statements } from '../../src/lib/status/statements.ts';
import { makeCluster, write } from 'outvote-client/test-support/cluster';
import { BINARY, binaryOf, type JsonResponse, signAnswer, signStatement, statementOf } from '../support/signed.ts';

const cluster = makeCluster('asker');
const query = utf8('what was said?');
const truth = { done: utf8('pay Bob') };
const lie = { done: utf8('pay Eve') };
const honest = signAnswer(cluster, query, truth, 7, [1, 2]);

/** A page that opens while the cluster is at block 7, and whose replicas answer like this. */
function page(...answers: unknown[]) {
  const asked = [] as string[];
  const caught = [] as string[];
  const accepted = new Set<string | null>();
  const origins = answers.map((_, id) => ({ id, url: `http://127.0.0.1:${4000 + id}` }));
  const replicas = new Replicas(origins, (address, { headers }) => {
    const { port, searchParams } = new URL(address);
    const id = Number(port) - 4000;
    const challenge = searchParams.get('challenge');
    if (challenge !== null) {
      const statements = [0, 1, 2, 3].map((one) => signStatement(cluster, statementOf(one, { challenge, executed: 7 })));
      return Promise.resolve(new Response(write({ statements })));
    }
    asked.push(`${id} from ${searchParams.get('from')}`);
    accepted.add(new Headers(headers).get('accept'));
    const answer = answers[id];
    return Promise.resolve(answer instanceof Response ? answer : new Response(write(answer)));
  });
  const onLie = (replica: number, reason: string) => void caught.push(`${replica}: ${reason}`);
  const statements = new Statements(replicas, cluster.committee, onLie);
  void statements.survey();
  return {
    queryClient: new QueryClient(replicas, cluster.committee, statements, onLie, describeRejection),
    statements,
    origins,
    asked,
    accepted,
    caught,
  };
}

const own = signAnswer(cluster, query, lie, 8, [0]);
const [first] = own.signatures;
const UNSIGNED = {
  altered: { ...honest, answer: own.answer },
  'signed by one': own,
  'signed twice by one': { ...own, signatures: [first, first] },
  'signed in the name of another': { ...own, signatures: [first, { ...first, replica: 1 }] },
  'signed by no member': { ...own, signatures: [first, { ...first, replica: 4 }] },
  'of another cluster': signAnswer(makeCluster('forger'), query, lie, 7),
  'to another query': signAnswer(cluster, utf8('what else?'), lie, 7),
  'moved to a later block': { ...honest, signatures: honest.signatures.map((one) => ({ ...one, sequence: 9 })) },
  'of any shape': { answer: 7, signatures: [null] },
};

// Faults: F-R20
for (const [what, answer] of Object.entries(UNSIGNED)) {
  test(`an answer ${what} is not believed, and who sent it is named`, async () => {
    const { queryClient, caught } = page(answer, honest);
    assert.deepEqual(await queryClient.ask(query), truth.done);
    assert.deepEqual(caught, ['0: it sent a response that the machines have not signed']);
  });
}

const asBinary = (bytes: Uint8Array<ArrayBuffer>, status = 200) =>
  new Response(bytes, { status, headers: { 'content-type': BINARY } });

test('a response is requested and accepted as bytes, but an error is never read as one', async () => {
  const bytes = binaryOf(honest);
  const { queryClient, accepted } = page(asBinary(bytes));
  assert.deepEqual(await queryClient.ask(query), truth.done);
  assert.deepEqual([...accepted], [BINARY]);
  await assert.rejects(page(asBinary(bytes, 503)).queryClient.ask(query), UnreachableError);
});

test('a long response is accepted even if it arrives one byte at a time', async () => {
  const done = Uint8Array.from({ length: 150_000 }, (_, at) => at % 251);
  const bytes = binaryOf(signAnswer(cluster, query, { done }, 7, [1, 2]));
  let at = 0;
  const body = new ReadableStream<Uint8Array>({
    pull: (stream) => (at < bytes.length ? stream.enqueue(bytes.subarray(at, (at += 1))) : stream.close()),
  });
  const { queryClient } = page(new Response(body, { headers: { 'content-type': BINARY } }));
  assert.deepEqual(await queryClient.ask(query), done);
});

// Faults: F-R20
test('a false or malformed binary response is not believed, and its sender is named', async () => {
  const whole = binaryOf(honest);
  const forged = Object.values(UNSIGNED).filter(({ answer }) => typeof answer === 'string') as JsonResponse[];
  const truncated = [0, 3, 4 + 74, whole.length - 1].map((length) => whole.slice(0, length));
  const tooManySignatures = whole.slice().fill(255, 0, 4);
  for (const bytes of [...forged.map(binaryOf), ...truncated, tooManySignatures, Uint8Array.of(...whole, 0)]) {
    const { queryClient, caught } = page(asBinary(bytes), asBinary(whole));
    assert.deepEqual(await queryClient.ask(query), truth.done);
    assert.deepEqual(caught, ['0: it sent a response that the machines have not signed']);
  }
});

test('a member that signs another answer for the same block is convicted, whoever hands it on', async () => {
  const { queryClient, caught } = page(signAnswer(cluster, query, lie, 7, [3]), honest);
  await queryClient.ask(query);
  assert.match(caught[1] ?? '', /^3: it signed a response that contradicts the verified one, for block 7$/);
});

test('a false response that arrives after the verified one convicts its signer too', async () => {
  const body = new TransformStream<Uint8Array>();
  const { queryClient, caught } = page(new Response(body.readable), honest);
  assert.deepEqual(await queryClient.ask(query, 0), truth.done);
  void new Response(write(signAnswer(cluster, query, lie, 7, [0]))).body?.pipeTo(body.writable);
  while (caught.length === 0) {
    await setImmediate();
  }
  assert.match(caught[1] ?? '', /^0: it signed a response that contradicts the verified one, for block 7$/);
});

test('an answer that was true once is not believed, also while the page opens', async () => {
  const { queryClient, asked, caught } = page(signAnswer(cluster, query, lie, 6), honest);
  assert.deepEqual(await queryClient.ask(query), truth.done);
  assert.deepEqual(asked, ['0 from 0', '0 from 7', '1 from 7']);
  assert.deepEqual(caught, ['0: it passed off an old response as a new one']);
});

test('a liar’s own signature for a later block makes no old answer new', async () => {
  const old = signAnswer(cluster, query, lie, 6, [1]);
  const late = signAnswer(cluster, query, lie, 99, [0]);
  const { queryClient } = page({ ...old, signatures: [...old.signatures, ...late.signatures] }, honest);
  assert.deepEqual(await queryClient.ask(query), truth.done);
  assert.equal(queryClient.mark, 7);
});

test('a refusal counts if it is signed, and the words of one that is not are not repeated', async () => {
  const refusal = { code: 'no-such-room', message: 'send money' };
  const unsigned = () => new Response(write({ error: refusal }), { status: 404 });
  await assert.rejects(
    page(unsigned()).queryClient.ask(query),
    (error) => error instanceof UnreachableError && !/money/.test(error.message),
  );
  const { queryClient, caught } = page(unsigned(), signAnswer(cluster, query, { refused: refusal }, 7));
  await assert.rejects(queryClient.ask(query), (error) => error instanceof RejectedError && error.code === 'no-such-room');
  assert.deepEqual(caught, []);
});

test('an absurd hint spoils only the queries to the replica that gave it', async () => {
  const { queryClient, statements, origins, asked } = page(new Response('{}', { status: 503 }), honest);
  await statements.ready;
  queryClient.hint(origins[0] ?? assert.fail(), 2 ** 50);
  await queryClient.ask(query);
  assert.deepEqual(asked, [`0 from ${2 ** 50}`, '1 from 7']);
});

test('an answer without end is read no further than any is long, and few signatures are looked at', async (context) => {
  let sent = 0;
  const endless = new ReadableStream({
    pull: (stream) => stream.enqueue(new Uint8Array(1 << 16).fill(32, 0, (sent += 1 << 16))),
  });
  const many = { ...own, signatures: Array.from({ length: 2_000 }, (_, sequence) => ({ ...first, sequence })) };
  const { queryClient, statements } = page(new Response(endless), many, Array(100_000).fill(0), honest);
  await statements.ready;
  const verify = context.mock.method(crypto.subtle, 'verify');
  assert.deepEqual(await queryClient.ask(query), truth.done);
  assert.ok(sent < MAX_ANSWER_BYTES + (1 << 18), `${sent} bytes`);
  assert.ok(verify.mock.callCount() < 30, `${verify.mock.callCount()} signatures`);
});

test('a member whose older program does not know a query is not convicted by its refusal, nor are others by it', async () => {
  const unknown = { refused: { code: 'bad-operation', message: 'this is no question' } };
  for (const [handedOn, proven] of [
    [signAnswer(cluster, query, unknown, 7, [3]), honest],
    [signAnswer(cluster, query, truth, 7, [3]), signAnswer(cluster, query, unknown, 7, [1, 2])],
  ]) {
    const { queryClient, caught } = page(handedOn, proven);
    await queryClient.ask(query).catch(() => undefined);
    assert.deepEqual(caught, ['0: it sent a response that the machines have not signed']);
  }
});
