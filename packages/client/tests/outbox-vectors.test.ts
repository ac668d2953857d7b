/** Assigning nonces to requests. The outbox of `outvote-client` is tested with the same vectors. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { Outbox } from '../src/sending/outbox.ts';

type Step = { keep?: (number | null)[]; executed?: number; returned?: number; restart?: number; waiting?: number[] };
type Case = { name: string; next: number; steps: Step[] };

// Outside of a page the store is in memory.
const bound = ([session]: [string]) => ({ includes: ([other]: [string]) => other === session });
Object.assign(globalThis, { IDBKeyRange: { bound } });

const { cases } = JSON.parse(readFileSync('../../crates/client/client/vectors/outbox.json', 'utf8')) as { cases: Case[] };

for (const { name, next, steps } of cases) {
  test(`the outbox: ${name}`, async () => {
    let outbox = new Outbox(name);
    await outbox.advance(next);
    for (const step of steps) {
      for (const nonce of step.keep ?? []) {
        assert.equal(await outbox.peekNonce(0), nonce);
        if (nonce !== null) {
          assert.ok(await outbox.storeSigned([{ nonce, reservedAtMs: 0, bytes: null, digest: null, payload: Uint8Array.of(1) }]));
        }
      }
      if (step.executed !== undefined) {
        await outbox.advance(step.executed + 1);
        await outbox.drop(step.executed);
      }
      if (step.returned !== undefined) {
        await outbox.drop(step.returned);
      }
      if (step.restart !== undefined) {
        outbox = new Outbox(name);
        await outbox.advance(step.restart);
      }
      if (step.waiting !== undefined) {
        const waiting = await outbox.waiting();
        assert.deepEqual(
          waiting.map(({ nonce }) => nonce),
          step.waiting,
        );
      }
    }
  });
}
