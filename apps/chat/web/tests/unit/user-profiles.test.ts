/** G83 to G86: users' display names and pictures. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { bytesOf, toHex } from 'outvote-client/encoding';
import { digest } from 'outvote-client/verify';
import { encodeOperation } from '../../src/lib/chat/operations.ts';
import { People } from '../../src/lib/chat/people.ts';
import { encodeQuery } from '../../src/lib/chat/queries.ts';
import { dimensionsOf } from '../../src/lib/pictures/dimensions.ts';
import { displayNameProblem } from '../../src/lib/user-profiles/display-name.ts';
import { readPicture, readUserProfiles } from '../../src/lib/user-profiles/format.ts';
import { isAcceptable } from '../../src/lib/user-profiles/picture.ts';
import { gif } from '../support/pictures.ts';

const vectors = JSON.parse(readFileSync('../vectors/profiles.json', 'utf8')) as Record<
  'user' | 'set_profile' | 'profiles_query' | 'profiles_response' | 'picture_query' | 'picture_response',
  string
>;
const bytes = (letters: string) => new Uint8Array(Buffer.from(letters, 'latin1'));

test('profiles have the bytes of the vectors', () => {
  const picture = bytesOf('ffd8ff');
  assert.equal(
    toHex(encodeOperation({ kind: 'set-profile', displayName: 'Ada L.', picture, sharesReading: false })),
    vectors.set_profile,
  );
  assert.equal(toHex(encodeOperation({ kind: 'set-profile', displayName: '' })), 'e301000000000000');
  assert.equal(toHex(encodeQuery({ kind: 'user-profiles', after: 2 })), vectors.profiles_query);
  assert.equal(toHex(encodeQuery({ kind: 'picture', person: vectors.user })), vectors.picture_query);
  assert.deepEqual(readPicture(bytesOf(vectors.picture_response)), picture);
  const profile = {
    revision: 3,
    key: vectors.user,
    name: 'ada',
    displayName: 'Ada L.',
    picture: toHex(digest(picture)),
    sharesReading: false,
  };
  assert.deepEqual(readUserProfiles(bytesOf(vectors.profiles_response)), { profiles: [profile], newest: 3 });
});

test('G85: a display name that could fake a unique name is refused', () => {
  ['Eve (@tom)', 'Eve ＠tom', 'Eve ﹫tom'].forEach((name) => assert.match(displayNameProblem(name), /at sign/));
  assert.match(displayNameProblem('Eve\u202e'), /invisible characters/);
  assert.match(displayNameProblem('é'.repeat(33)), /too long/);
  assert.match(displayNameProblem('Eve · 7f3a'), /Remove that ending/);
  ['Tom B.', 'שרה', 'Eve 👩‍👧'].forEach((name) => assert.equal(displayNameProblem(name), ''));
});

test('G85: nobody can pose as a friend with a display name, or with a unique name that looks like a pair', () => {
  const people = new People({ nameOf: () => Promise.resolve(null), keyOf: () => Promise.resolve(null) });
  const tom = 'aa'.repeat(32);
  const eve = 'bb'.repeat(32);
  const mallory = 'cc'.repeat(32);
  people.noteName(tom, 'Tom');
  people.noteName(eve, 'eve');
  people.noteName(mallory, 'Tom (@Tom)');
  people.setDisplayNames([{ key: eve, displayName: 'T0m\u202e' }]);
  assert.deepEqual([people.leadingName(eve), people.uniqueName(eve), people.shown(eve)], ['T0m\\u{202e}', 'eve', 'eve']);
  assert.deepEqual([people.leadingName(tom), people.uniqueName(tom), people.shown(tom)], ['Tom', 'Tom', 'Tom (@Tom)']);
  assert.equal(people.shown(mallory), 'Tom (@Tom) · cccc');
  people.setDisplayNames([{ key: eve, displayName: '' }]);
  assert.deepEqual([people.leadingName(eve), people.shown(tom)], ['', 'Tom']);
});

test('G86: a picture is accepted only with its digest, and with at most 512 pixels on each side', () => {
  const big = (value: number) => String.fromCharCode(value >> 8, value & 0xff);
  const little = (value: number, length: number) =>
    String.fromCharCode(...Array.from({ length }, (_, at) => (value >> (8 * at)) & 0xff));
  const webp = (chunk: string, body: string) => `RIFF\0\0\0\0WEBP${chunk}\0\0\0\0${body}`;
  const headers = (width: number, height: number) =>
    [
      `\xff\xd8\xff\xc4\0\x04ab\xff\xff\xc2\0\x11\x08${big(height)}${big(width)}`,
      `\x89PNG\r\n\x1a\n\0\0\0\x0dIHDR\0\0${big(width)}\0\0${big(height)}`,
      webp('VP8 ', `\0\0\0\x9d\x01\x2a${little(width, 2)}${little(height, 2)}`),
      webp('VP8L', `\x2f${little(width - 1 + ((height - 1) << 14), 4)}`),
      webp('VP8X', `\0\0\0\0${little(width - 1, 3)}${little(height - 1, 3)}`),
    ].map(bytes);
  const isAccepted = (picture: Uint8Array) => isAcceptable(picture, toHex(digest(picture)));
  for (const header of headers(512, 300)) {
    assert.deepEqual(dimensionsOf(header), { width: 512, height: 300 });
    assert.deepEqual(
      [isAccepted(header), isAcceptable(header, '00'.repeat(32)), isAccepted(header.subarray(0, -1))],
      [true, false, false],
    );
  }
  assert.deepEqual([...headers(513, 1), ...headers(1, 16_000), gif(1), bytes('<svg/>')].filter(isAccepted), []);
});
