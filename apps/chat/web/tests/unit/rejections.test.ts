/** The wording in which the replicas' rejections are shown to users. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { NO_END_US, until } from '../../src/lib/chat/restrictions.ts';
import { describeRejection } from '../../src/lib/client/rejections.ts';

const describe = (code: string, message: string) => describeRejection({ code, message });

const vectors = JSON.parse(readFileSync('../tests/rejections.json', 'utf8')) as Record<'code' | 'message' | 'web', string>[];

test('rejections are worded as in the vectors that the Rust tests share', () => {
  assert.ok(vectors.length > 0);
  // The web app shows a time in the user's time zone.
  const local = (text: string) =>
    text.replace(/ until (\S+) (\S+) UTC/, (_, day, time) => until(Date.parse(`${day}T${time}Z`) * 1_000));
  for (const { code, message, web } of vectors) assert.equal(describe(code, message), local(web));
});

test('a ban without an end names no time', () => {
  const end = new Date(NO_END_US / 1_000).toISOString().slice(0, 16).replace('T', ' ');
  assert.equal(describe('banned', `banned from the room "a" until ${end} UTC: ask`), 'a ban from this room applies');
});

test('every error code of the chat has a translation', () => {
  const source = ['mod', 'devices', 'sealed'].map((name) => readFileSync(`../core/src/formats/refusal/${name}.rs`, 'utf8'));
  const codes = [...source.join('').matchAll(/=> "([a-z-]+)",/g)].map((match) => match[1]);
  assert.ok(codes.length > 30, 'the codes are read from the Rust source');
  // The messages about polls, pictures, similar names and replaced rooms are written for users.
  const clear = ['bad-poll', 'no-such-poll', 'poll-closed', 'poll-open', 'bad-vote', 'poll-is-final', 'bad-picture'];
  clear.push('poll-exists', 'name-too-similar', 'room-replaced');
  for (const code of codes.filter((code) => !clear.includes(code ?? ''))) {
    const examples = vectors.filter((vector) => vector.code === code);
    assert.ok(examples.length > 0, `rejections.json has no example of ${code}`);
    for (const { code, message } of examples) assert.notEqual(describe(code, message), describe('unknown', message));
  }
});

test('a room’s name does not affect the choice of translation', () => {
  assert.equal(describe('not-allowed', 'only an owner of the room "past" may do that'), 'only this room’s owners can do that');
});

test('rejections that share an error code are told apart by their message', () => {
  assert.equal(describe('not-a-member', 'the key … is no member of the room "…"'), 'this person is not a member of this room');
  assert.equal(
    describe('not-a-member', 'the room "…" is for its members: ask its owner for an invitation'),
    'you are not a member of this room',
  );
  assert.match(describe('too-many', 'that was enough for one day: try again tomorrow'), /^you have reached today’s limit/);
});

test('any other rejection keeps its message, without the placeholders of a concealed operation', () => {
  assert.equal(describe('newer-code', 'only an owner of the room "…" may do that'), 'only an owner of this room may do that');
  assert.equal(describe('newer-code', `the room "${'f0'.repeat(16)}" is full`), 'this room is full');
  assert.equal(describe('newer-code', 'there is no room "attic"'), 'there is no room "attic"');
});
