/** Recipients of reports, successors of owners, host names and room titles. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { isLocal } from 'outvote-client/browser';
import { fromHex, parseJson, toHex } from 'outvote-client/encoding';
import { readTitles } from '../../src/lib/chat/responses.ts';
import { decodeContent } from '../../src/lib/chat/content.ts';
import type { Entry } from '../../src/lib/chat/entries.ts';
import { ownerCandidates, recipientsOf } from '../../src/lib/chat/moderation.ts';
import { HOUR_US, NO_END_US } from '../../src/lib/chat/restrictions.ts';
import { systemMessageOf } from '../../src/lib/chat/system-messages.ts';
import { encodeOperation, type Role } from '../../src/lib/chat/operations.ts';
import { encodeQuery } from '../../src/lib/chat/queries.ts';
import type { Appearance, RoomInfo } from '../../src/lib/chat/rooms.ts';
import { iconTextOf, shownTitle } from '../../src/lib/chat/titles.ts';
import { namesOf, ownMachine } from '../../src/lib/committee/machine-names.ts';
import { Swipe } from '../../src/lib/browser/swipe.ts';
import { Appearances } from '../../src/state/appearances.svelte.ts';

// Outside of a page nothing follows these values.
const plain = (value: unknown) => value;
Object.assign(globalThis, { $state: Object.assign(plain, { raw: plain }) });

test('a report reaches neither the one it is about nor its sender', () => {
  assert.deepEqual(recipientsOf({ direct: null, moderators: ['kim', 'noor', 'me'] }, 'me', 'kim'), ['noor']);
  assert.deepEqual(recipientsOf({ direct: null, moderators: ['kim'] }, 'me', 'kim'), []);
});

test('only the last owner needs an heir, and moderators stand first', () => {
  const person = (key: string, role: Role, bannedUntilUs = 0) => ({ key, name: key, role, mutedUntilUs: 0, bannedUntilUs });
  const people = [person('kim', 'member'), person('mira', 'owner'), person('tove', 'moderator'), person('ben', 'member', 9)];
  const candidates = (...given: Parameters<typeof ownerCandidates>) => ownerCandidates(...given).map(({ key }) => key);
  assert.deepEqual(candidates(people, 'mira'), ['tove', 'kim']);
  assert.deepEqual(
    candidates(people, 'mira', ({ key }) => key === 'tove'),
    ['kim', 'tove'],
  );
  assert.deepEqual(candidates(people, 'tove'), []);
  assert.deepEqual(candidates([...people, person('jonas', 'owner')], 'mira'), []);
});

test('a room says who stopped whom, and until when if that has an end', () => {
  const timeUs = new Date(2026, 0, 5, 10).getTime() * 1_000;
  const note = (untilUs: number) =>
    systemMessageOf({ kind: 'change', change: 4, index: 0, author: 'Mira', key: '', name: 'Sam', person: '', timeUs, untilUs });
  assert.match(note(timeUs + HOUR_US), /^Mira muted Sam until 11:00/);
  assert.match(note(timeUs + 24 * HOUR_US - 1), /until .+ at /);
  assert.equal(note(NO_END_US), 'Mira muted Sam');
});

test('a machine is "yours" for who runs it, and not for its guests', () => {
  const cluster = parseJson('{"me":0,"members":[{"name":"jonas"},{"name":"tove"},{}]}');
  const names = (address: string, name: string | null) =>
    [0, 1, 2].map(namesOf(cluster, false, () => ownMachine(cluster, isLocal(address), name)));
  assert.deepEqual(names('http://127.0.0.1:4000', null), ['Your machine', 'tove’s machine', 'Machine 2']);
  assert.deepEqual(names('https://chat.example.org', 'Tove'), ['jonas’s machine', 'Your machine', 'Machine 2']);
  assert.deepEqual(names('https://localhost.example.org', 'Ola'), ['jonas’s machine', 'tove’s machine', 'Machine 2']);
});

test('a finger pulls a message only to the right, and only if it began so', () => {
  const after = (...way: [number, number][]) => {
    const swipe = new Swipe(100, 100);
    way.forEach(([x, y]) => swipe.move(x, y));
    return [swipe.kind, swipe.pull];
  };
  assert.deepEqual(after([104, 97]), ['rest', 0]);
  assert.deepEqual(after([120, 102], [300, 140]), ['pull', 56]);
  assert.deepEqual(after([150, 100], [80, 100]), ['pull', 0]);
  assert.deepEqual(after([102, 130], [200, 130]), ['other', 0]);
  assert.deepEqual(after([60, 100]), ['other', 0]);
});

test('renaming has the bytes of the published examples', () => {
  const { question, answer, renamings } = JSON.parse(readFileSync('../vectors/titles.json', 'utf8')) as {
    question: { bytes: string; rooms: string[] };
    answer: { bytes: string; json: { titles: (Appearance & { room: string })[] } };
    renamings: { note: string; operation: string; room: string; shown: Appearance }[];
  };
  assert.equal(toHex(encodeQuery({ kind: 'titles', rooms: question.rooms })), question.bytes);
  const titles = [...readTitles(fromHex(answer.bytes) ?? new Uint8Array())].map(([room, look]) => ({ room, ...look }));
  assert.deepEqual(titles, answer.json.titles);
  for (const { note, operation, room, shown } of renamings) {
    assert.equal(toHex(encodeOperation({ kind: 'rename-room', room, ...shown })), operation);
    assert.deepEqual(decodeContent(note), { kind: 'renamed', title: shown.title });
  }
});

test('a face shows one letter or emoji, whatever replicas took for a sign', () => {
  const signs = ['', '🏔️ and more', 'xyz', '\u202e', ' ', 'x\u0301\u0302\u0303'].map((sign) => iconTextOf('attic', sign));
  assert.deepEqual(signs, ['A', '🏔️', 'x', 'A', 'A', 'A']);
});

test('titles are asked for again after anything but a message, and after a failure', async () => {
  const answers = ['Loft', null, 'Roof'];
  const looks = new Appearances({
    version: 4,
    titles: () => {
      const title = answers.shift();
      return title ? Promise.resolve(new Map([['attic', { title, sign: '', hue: null }]])) : Promise.reject(new Error('away'));
    },
  });
  const after = async (nextIndex: number, latest: number) => {
    await looks.follow([{ name: 'attic', direct: null, nextIndex, latest: { index: latest } as Entry }]);
    return [looks.of('attic')?.title, answers.length];
  };
  assert.deepEqual(await after(3, 2), ['Loft', 2]);
  assert.deepEqual(await after(4, 3), ['Loft', 2]);
  assert.deepEqual(await after(5, 3), ['Loft', 1]);
  assert.deepEqual(await after(5, 3), ['Roof', 0]);
});

test('a public room cannot pass for a private room or a direct message', () => {
  const closed = [
    { name: 'surprise party', access: 'invite-only', direct: null },
    { name: '@direct', access: 'invite-only', direct: { key: 'aa', name: 'Ada' } },
  ] as RoomInfo[];
  const naming = { people: { shown: () => '' }, rooms: { list: closed, appearances: { of: () => undefined } } };
  const shown = (name: string) => shownTitle(naming, { name, access: 'public', direct: null });
  for (const name of ['Surprise party', 'surprise-p\u0430rty!', 'ada']) {
    assert.equal(shown(name), `Public room: ${name}`);
  }
  assert.equal(shown('Garden party'), 'Garden party');
});
