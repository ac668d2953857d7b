/**
 * Decodes responses and statements that real replicas signed, and compares them with their JSON.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { field, fromHex, type Json, parseJson, toHex } from 'outvote-client/encoding';
import { checkAnswer, provenBlock, readAnswer } from 'outvote-client/test-support/protocol';
import { checkStatement, committeeIn } from 'outvote-client/verify';
import * as read from '../../src/lib/chat/responses.ts';
import { contentOfText } from '../../src/lib/chat/content.ts';
import { encodeQuery } from '../../src/lib/chat/queries.ts';
import type { Loose } from 'outvote-client/test-support/cluster';

const text = readFileSync('../vectors/answers.json', 'utf8');
const exact = parseJson(text);
const vectors = JSON.parse(text) as Loose;
const committee = committeeIn(exact);
const bytes = (hex: string) => fromHex(hex) ?? assert.fail(hex);
const vector = (name: string): Loose => vectors['answers'].find((one: Loose) => one['name'] === name);

/** The bytes of this answer, and what it says. */
function answer(name: string): [Uint8Array, Loose] {
  const said = readAnswer(bytes(vector(name)['signed'].answer));
  return ['done' in said ? said.done : assert.fail(name), vector(name)['says']];
}

test('each answer is proven for its own query alone', async () => {
  for (const one of field(exact, 'answers') as Json[]) {
    const check = async (query: string) =>
      provenBlock(await checkAnswer({ json: field(one, 'signed') ?? null }, bytes(query), committee), committee);
    assert.notEqual(await check(String(field(one, 'question'))), null);
    assert.equal(await check(`${field(one, 'question')}00`), null);
  }
  const { code, message } = vector('refused')['says'];
  assert.deepEqual(readAnswer(bytes(vector('refused')['signed'].answer)), { refused: { code, message } });
});

test('entries are read as they were written, in both forms', () => {
  for (const name of ['history', 'entries', 'closed entries']) {
    const [signed, says] = answer(name);
    const entries = says[String(name === 'history' ? 'messages' : 'entries')].map((one: Loose) => {
      const { index, sequence, position, author, key, time_us: timeUs, notify = [], hidden: isHidden = false } = one;
      const content = one['content'] ?? toHex(contentOfText(one['text']));
      return { room: 'r', index, sequence, position, author, key, timeUs, notify, content, isHidden };
    });
    assert.deepEqual(read.readEntries(signed, 'r'), { entries, nextIndex: says['next_index'] }, name);
  }
});

test('rooms are read in both forms', () => {
  for (const name of ['rooms', 'my rooms', 'room', 'summary']) {
    const [signed, says] = answer(name);
    const rooms = says['rooms'] === undefined ? [read.readRoom(signed)] : read.readRooms(signed).rooms;
    assert.deepEqual(
      rooms.map((one) => [
        one.name,
        one.access,
        one.owner,
        one.createdUs,
        one.nextIndex,
        one.members,
        one.role,
        one.unread,
        one.latest?.content,
      ]),
      (says['rooms'] ?? [says[name]]).map((one: Loose) => {
        const {
          room,
          access,
          owner = one['owners'][0]?.key ?? null,
          created_us,
          next_index,
          members,
          role = null,
          unread = null,
          latest,
        } = one;
        return [room, access, owner, created_us, next_index, members, role, unread, latest?.content];
      }),
      name,
    );
  }
});

test('people, rules and invitations are read', () => {
  const named = ({ key, name }: Loose) => ({ key, name });
  for (const name of ['members', 'people']) {
    const [signed, says] = answer(name);
    const person = (one: Loose) => ({ ...named(one), role: one['role'] ?? 'member', mutedUntilUs: 0, bannedUntilUs: 0 });
    assert.deepEqual(read.readPeople(signed), says[name].map(person));
  }
  assert.deepEqual(read.readDirectory(answer('directory')[0]), answer('directory')[1]['people'].map(named));
  const { identity } = answer('identity')[1];
  assert.deepEqual(read.readIdentity(answer('identity')[0]), named(identity));
  assert.equal(toHex(encodeQuery({ kind: 'identity', key: identity.key })), vector('identity')['question']);
  const [rules, { version, time_us: timeUs }] = answer('rules');
  assert.deepEqual(read.readRules(rules), { version, timeUs });
  const [
    tickets,
    {
      tickets: [{ key, label, by, uses, until_us: untilUs }],
    },
  ] = answer('tickets');
  assert.deepEqual(read.readIssuedInvitations(tickets), [
    { key, label, by: by.key, uses, untilUs, isOpen: true, isUsedUp: false, guests: [] },
  ]);
  assert.deepEqual(read.readInvitation(answer('ticket')[0]), { state: 'open', room: '', by: null });
});

test('statements hold, and say what their members said', async () => {
  for (const { body, signature, says } of vectors['statements']) {
    const said = await checkStatement({ body, signature }, committee);
    assert.ok(typeof said === 'object');
    assert.deepEqual(
      [
        said.replica,
        said.challenge,
        said.timeUs,
        said.executed,
        said.view,
        said.mayVote,
        said.doClocksAgree,
        said.hears,
        said.behaviour,
      ],
      [
        says.replica,
        says.challenge,
        says.time_us,
        says.executed,
        says.view,
        says.may_vote,
        says.clocks_agree,
        says.hears,
        says.behaviour,
      ],
    );
    assert.equal(await checkStatement({ body: `${body}00`, signature }, committee), 'forged');
  }
});
