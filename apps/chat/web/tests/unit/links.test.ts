/** How the web app makes invitation links, and which one it withdraws when it makes another. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { toHex } from 'outvote-client/encoding';
import { readInvitation, ticketOf } from '../../src/lib/chat/invitation.ts';
import type { Operation } from '../../src/lib/chat/operations.ts';
import { setClusterClock } from '../../src/lib/status/cluster-clock.ts';
import { linkAddress, replicaAddresses } from '../../src/lib/chat/link-address.ts';
import type { Chat } from '../../src/state/chat.svelte.ts';

// Outside of a page nothing follows these values.
const plain = (value: unknown) => value;
const kept = new Map<string, string>();
const disk = { isFull: false };
const localStorage = {
  getItem: (name: string) => kept.get(name) ?? null,
  setItem: (name: string, value: string) => {
    if (disk.isFull) {
      throw new Error('there is no room left');
    }
    kept.set(name, value);
  },
};
Object.assign(globalThis, {
  $state: Object.assign(plain, { raw: plain }),
  localStorage,
  document: { baseURI: 'https://chat.example.org/' },
});
const { Links, usualTerms } = await import('../../src/state/links.svelte.ts');

let rooms = 0;

/** Links to another room of which nobody has come by one, and what was asked of the replicas. */
function links() {
  const room = `attic ${(rooms += 1)}`;
  const asked: Operation[] = [];
  const send = (operation: Operation) => {
    asked.push(operation);
    return { end: Promise.resolve({ kind: 'agreed' }) };
  };
  const cluster = new Uint8Array(32).fill(1);
  const no = () => false;
  const chat = {
    committee: { cluster },
    me: '02'.repeat(32),
    encryption: { room: plain, isRoomEncrypted: no, mayBeEncrypted: no, mustBeEncrypted: no },
    source: { invitations: () => Promise.resolve([]) },
    sender: { send },
    rooms: { refresh: plain },
  };
  const revoked = () => asked.flatMap((one) => (one.kind === 'revoke' ? [toHex(one.key)] : []));
  const open = () => new Links(room, chat as unknown as Chat);
  return { links: open(), open, revoked };
}

test('a link made just now is shown again, though the replicas that are asked do not know it yet', async () => {
  const { links: made, open, revoked } = links();
  await made.begin();
  const again = open();
  await again.begin();
  assert.equal(again.shown?.key, made.shown?.key);
  await again.withdraw(made.shown?.key ?? '');
  assert.deepEqual(revoked(), [made.shown?.key]);
  const anew = open();
  await anew.begin();
  assert.notEqual(anew.shown?.key, made.shown?.key);
  assert.equal(anew.shown?.key, again.shown?.key);
  await anew.withdraw(anew.shown?.key ?? '');
});

for (const isFull of [false, true]) {
  test(`a link that somebody may have stays beside the next one, and any other one does not${isFull ? ', also where the browser keeps none' : ''}`, async () => {
    disk.isFull = isFull;
    const { links: made, revoked } = links();
    await made.begin();
    const first = made.shown;
    // The link is whole, whatever the browser keeps of it.
    const { seed } = readInvitation(first?.url ?? '') ?? {};
    assert.equal(toHex(ticketOf(seed ?? new Uint8Array(32)).publicKey), first?.key);
    await made.make(usualTerms());
    assert.deepEqual(revoked(), [first?.key]);
    made.give();
    const given = made.shown;
    await made.make(usualTerms());
    assert.notEqual(made.shown?.key, given?.key);
    assert.deepEqual(revoked(), [first?.key]);
  });
}

test('a link that is chosen before the usual one is there stays the one that is shown', async () => {
  const { links: made, revoked } = links();
  await Promise.all([made.begin(), made.make({ ...usualTerms(), uses: 2, label: 'For Ola' })]);
  assert.equal(made.shown?.label, 'For Ola');
  assert.equal(revoked().length, 1);
  assert.notEqual(revoked()[0], made.shown.key);
});

test("a link's lifetime is measured by the replicas' clocks, and one liar cannot change it", () => {
  const HOUR_US = 3_600_000_000;
  for (const offsetHours of [-48, 48, 0]) {
    const nowUs = Date.now() * 1_000 + offsetHours * HOUR_US;
    setClusterClock([nowUs + 9_000 * HOUR_US, nowUs, nowUs], 1);
    setClusterClock([nowUs + 9_000 * HOUR_US, nowUs], 1);
    const hours = (usualTerms().untilUs - nowUs) / HOUR_US;
    assert.ok(hours >= 7 * 24 && hours < 7 * 24 + 2, `${hours} hours with an offset of ${offsetHours}`);
  }
});

test('a link made at a local address leads to the public one, and lists the own replica first', (t) => {
  const addresses = ['a.example.org:4100', '127.0.0.1:4100', '[2001:db8::7]:4100', '0.0.0.0:0'];
  const file = addresses.map((address) => `[[member]]\naddress = "${address}"`).join('\n');
  const description = { public_url: 'https://public.example.org', me: 2n, committee_file: file };
  assert.deepEqual(replicaAddresses(description), ['[2001:db8::7]:4100', 'a.example.org:4100']);
  assert.equal(linkAddress(description), 'https://chat.example.org');
  const before = document;
  t.after(() => Object.assign(globalThis, { document: before }));
  Object.assign(globalThis, { document: { baseURI: 'http://127.0.0.1:4000/' } });
  assert.equal(linkAddress(description), 'https://public.example.org');
  for (const url of [null, 'javascript:alert(1)', 'https://a.example.org/#']) {
    assert.equal(linkAddress({ public_url: url }), 'http://127.0.0.1:4000');
  }
});
