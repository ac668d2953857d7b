/** Parsing typed and pasted text and attachments. The Rust tests read the same vectors. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { toHex } from 'outvote-client/encoding';
import { readInvitation } from '../../src/lib/chat/invitation.ts';
import { findMentions } from '../../src/lib/chat/mentions.ts';
import { fileName } from '../../src/lib/media/files.ts';
import { clean } from '../../src/lib/text/pasted.ts';
import { readPublicIdentity } from '../../src/lib/committee/membership-request.ts';

type Vectors = {
  mentions: { names: string[]; text: string; found: string[] }[];
  file_names: { given: string; media: string; name: string }[];
  cleaned: { text: string; cleaned: string }[];
  links: { text: string; whole: boolean }[];
};

const read = (name: string): unknown => JSON.parse(readFileSync(`../vectors/${name}.json`, 'utf8'));
const vectors = read('typed') as Vectors;

test('the page finds the same mentions as the terminal', () => {
  for (const { names, text, found } of vectors.mentions) {
    const named = findMentions(text, new Set(names)).map(({ name }) => name);
    assert.deepEqual(named, found, text);
  }
});

test('the page names files as the terminal does', () => {
  for (const { given, media, name } of vectors.file_names) {
    assert.equal(fileName(given, media), name);
  }
});

test('the page reads the same invitations as the terminal', () => {
  const { link } = read('invitations') as { link: { text: string; seed: string } };
  for (const { text, whole } of vectors.links) {
    const passedOn = text.replace('CODE', link.text).replace('HEAD', link.text.slice(0, 60)).replace('TAIL', link.text.slice(60));
    const secret = readInvitation(passedOn);
    assert.equal(secret && toHex(secret.seed), whole ? link.seed : null, text);
  }
});

test('the web app cleans pasted text as the command-line client does', () => {
  for (const { text, cleaned } of vectors.cleaned) {
    assert.equal(clean(text), cleaned);
  }
});

test('a public identity survives being pasted into a message', () => {
  const identity = { consensus_key: 'a1'.repeat(32), link_key: 'b2'.repeat(32), address: 'ben.org:4100', http: '', name: 'ben' };
  const line = `${identity.consensus_key}@${identity.link_key}@ben.org:4100@127.0.0.1:4000@ben@rules=5`;
  for (const text of [line, JSON.stringify(identity, null, 2)]) {
    for (const pasted of [
      text,
      `Here is mine: \`${text}\`. 2 more to go!`,
      `> ${text.slice(0, 76)}\n> ${text.slice(76).replace('=', '=\n')}\n\nThanks`,
      `\u200e${text.replaceAll('"', '“').replaceAll('_', '\\_')}`,
    ]) {
      assert.deepEqual(readPublicIdentity(pasted), identity, pasted);
    }
    assert.equal(readPublicIdentity(`${text}\n${text}`), null);
  }
});
