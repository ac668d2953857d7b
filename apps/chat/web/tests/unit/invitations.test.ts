/** Invitation links, checked against vectors from the chat's Rust code. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import type { QueryClient } from 'outvote-client/core';
import { fromHex, toHex } from 'outvote-client/encoding';
import { signRequest } from 'outvote-client/test-support/protocol';
import {
  anchorIn,
  claimsOf,
  isInvitation,
  isPart,
  placeIn,
  readInvitation,
  ticketOf,
  withReplicas,
  withTitle,
  writeInvitation,
} from '../../src/lib/chat/invitation.ts';
import { encodeOperation } from '../../src/lib/chat/operations.ts';
import { encodeQuery } from '../../src/lib/chat/queries.ts';
import { ChatSource } from '../../src/lib/chat/source.ts';

type Vectors = {
  operations: { name: string; bytes: string }[];
  question: string;
  /** What is no part of a link. */
  names: string[];
  link: { cluster: string; seed: string; key: string; inviter: string; text: string };
  request: { seed: string; client_domain: string; nonce: number; bytes: string };
};
const vectors = JSON.parse(readFileSync('../vectors/invitations.json', 'utf8')) as Vectors;
const bytes = (hex: string) => fromHex(hex) ?? new Uint8Array();
const [cluster, seed, inviter] = [vectors.link.cluster, vectors.link.seed, vectors.link.inviter].map(bytes) as [
  Uint8Array,
  Uint8Array,
  Uint8Array,
];
const ticket = ticketOf(seed);
const redeem = encodeOperation({ kind: 'redeem-ticket', name: 'kim' });

test('a link has the letters that the terminal gives it', () => {
  const { text } = vectors.link;
  assert.equal(writeInvitation({ cluster, seed, inviter }), text);
  assert.deepEqual(readInvitation(text), { cluster, seed });
  assert.deepEqual(readInvitation(text.toUpperCase()), { cluster, seed });
  assert.equal(toHex(ticket.publicKey), vectors.link.key);
});

test('a link that was pasted leads where it does in an address', () => {
  const { text } = vectors.link;
  const link = `https://chat.example.org/below/#${text}`;
  for (const pasted of [link, ` ${link}\n`, encodeURIComponent(link), `chat.example.org/#${text}`]) {
    assert.deepEqual(readInvitation(pasted), { cluster, seed }, pasted);
    assert.equal(isInvitation(pasted, inviter), true, pasted);
  }
  const pasted = [link, text, 'https://chat.example.org/#Thursday%20climbing', 'https://chat.example.org/#', 'c#', 'lobby'];
  assert.deepEqual(pasted.map(placeIn), [text, text, 'Thursday climbing', null, null, null]);
});

test('an invitation works as mail programs and messengers pass it on', () => {
  const { text } = vectors.link;
  const link = `https://chat.example.org/#${text}`;
  const broken = (by: string) => link.replace(/.{60}/g, (line) => line + by);
  const tails = ['.', ').', '%3E', '%E2%80%9D', '?utm_source=mail', '&fbclid=x#_=_', '/', ' see you'].map((tail) => link + tail);
  const wrapped = `https://check.example.org/?url=${encodeURIComponent(link)}&data=05%7C`;
  const encoded = [link.replace('#', '%23'), link.replace('#', '%2523'), wrapped, `Come along: ${link}`];
  for (const passed of [...tails, ...encoded, ...['\r\n', '\n> ', '=\r\n', '%20', '\u200b', '%C2%AD'].map(broken)]) {
    assert.deepEqual(readInvitation(passed), { cluster, seed }, passed);
    assert.equal(placeIn(passed), text, passed);
  }
});

test('who looks for people tells nobody a link that was pasted', async () => {
  const asked: string[] = [];
  const ask = (query: Uint8Array) => {
    asked.push(Buffer.from(query).toString('latin1'));
    // Under the third rules nobody is found.
    return Promise.resolve(bytes(query[0] === 8 ? `860300${'00'.repeat(8)}` : '8a0000000000'));
  };
  const source = new ChatSource({ ask } as unknown as QueryClient, ticket, cluster);
  await source.learnVersion();
  for (const wanted of [`http://localhost/#${vectors.link.text}`, 'ola']) {
    await source.directory(wanted, 10);
    await source.keyOf(wanted);
  }
  assert.deepEqual(
    asked.map((query) => query.includes('ola')),
    [false, true, true],
  );
});

test('what is left of a link is told from the name of a room', () => {
  const { text } = vectors.link;
  for (const broken of [
    text.slice(0, -1),
    `${text}0`,
    `${text.slice(0, -1)}u`,
    text.slice(0, 20),
    text.slice(0, 70),
    text.replace(/^./, '-'),
  ]) {
    assert.equal(readInvitation(broken), null, broken);
    assert.equal(isInvitation(broken, cluster), true, broken);
  }
  // The chat may have had another name when the link was made.
  for (const longer of [`${text}%20`, `${text}@`, `${text}%E2%80%9D`, `${text}%`]) {
    assert.equal(isInvitation(longer, inviter), true, longer);
  }
  // Its secret is the middle third.
  for (const part of [text.slice(52, 103), `https://x.org/#${text.slice(0, -20)}`, text.slice(60, 92).toUpperCase()]) {
    assert.ok(isPart(part) && isInvitation(part, inviter), part);
  }
  for (const room of [
    '',
    ...vectors.names,
    toHex(inviter),
    encodeURIComponent('é'.repeat(32)),
    `@${'0'.repeat(64)}`,
    encodeURIComponent(`@${'0'.repeat(64)}`),
  ]) {
    assert.equal(isInvitation(room, cluster), false, room);
  }
});

test('operations and the query have the bytes that the chat reads', () => {
  const create = encodeOperation({
    kind: 'create-ticket',
    key: ticket.publicKey,
    room: 'attic',
    uses: 5,
    untilUs: 9,
    label: 'For the hut',
  });
  const made = [create, redeem, encodeOperation({ kind: 'revoke', key: ticket.publicKey })];
  assert.deepEqual(
    made.map(toHex),
    vectors.operations.map((one) => one.bytes),
  );
  assert.equal(toHex(encodeQuery({ kind: 'tickets', room: 'attic' })), vectors.question);
});

test('the ticket signs for the session of who comes', async () => {
  const { seed: own, client_domain: domain, nonce, bytes: expected } = vectors.request;
  const request = await signRequest(ticketOf(bytes(own)), bytes(domain), BigInt(nonce), redeem, ticket);
  assert.equal(toHex(request.bytes), expected);
});

type LinkVectors = Record<'link' | 'anchored_link' | 'title' | 'web_address', string> &
  Record<'replicas' | 'texts' | 'texts_without_address' | 'separators', string[]>;
const links = JSON.parse(readFileSync('../vectors/links.json', 'utf8')) as LinkVectors;

test('a link lists the replicas in the format that the command-line client reads', () => {
  const fragment = withReplicas(withTitle(vectors.link.text, links.title), [...links.replicas, 'fourth.example.org:4100']);
  assert.equal(`${links.web_address}/#${fragment}`, links.link);
});

// H30
test('a link names the committee of a later epoch, and keeps it when it is wrapped or pasted', () => {
  const anchor = { epoch: 3n, digest: new Uint8Array(32).fill(0xab) };
  const secret = withTitle(vectors.link.text, links.title);
  const link = `${links.web_address}/#${withReplicas(secret, links.replicas, anchor)}`;
  assert.equal(link, links.anchored_link);
  for (const text of [link, `See ${link.replace(/.{60}/g, '$&\n> ')} soon`, placeIn(link) ?? '']) {
    assert.deepEqual([anchorIn(text), claimsOf(text).title], [anchor, links.title], text);
  }
  assert.equal(anchorIn(links.link), null);
  assert.equal(withReplicas(secret, [], { ...anchor, epoch: 0n }), secret);
});

test('the secret and the title are found in quoted, encoded and wrapped text', () => {
  const { link } = links;
  const expanded = [...links.texts, ...links.texts_without_address].map((template) =>
    template
      .replaceAll('LINK', link)
      .replace('ENCODED', encodeURIComponent(link))
      .replace('FRAGMENT', link.slice(link.indexOf('#') + 1)),
  );
  const wrapped = links.separators.flatMap((separator) =>
    Array.from({ length: 61 }, (_, more) => link.replace(new RegExp(`.{${20 + more}}`, 'g'), (line) => line + separator)),
  );
  for (const text of [...expanded, ...wrapped]) {
    assert.deepEqual(readInvitation(text), { cluster, seed }, text);
    assert.deepEqual(claimsOf(text), { inviter: vectors.link.inviter, title: links.title }, text);
  }
});
