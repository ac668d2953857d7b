/** Device behaviour that spans days, such as sleep and recovery overrides, and notebook entries. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { Reader, toHex } from 'outvote-client/encoding';
import { encodeOperation, type Operation } from '../../src/lib/chat/operations.ts';
import { readPersonDevices } from '../../src/lib/devices/responses.ts';
import { bytesOf } from '../../src/lib/devices/list.ts';
import { DeviceChain } from '../../src/lib/devices/lists.ts';
import { encodePins, isDue, type Pin, type PinSet, pinsIn, withPin } from '../../src/lib/devices/notebook-pins.ts';
import { linesOf, type Note, notesIn } from '../../src/lib/devices/notes.ts';
import { DAY_US } from '../../src/lib/devices/list-rules.ts';
import type { Chat } from '../../src/state/chat.svelte.ts';
import { OwnDevices } from '../../src/state/devices/own.svelte.ts';

// Outside of a page nothing follows these values.
const plain = (value: unknown) => value;
Object.assign(globalThis, { $state: Object.assign(plain, { raw: plain }) });
const { stopCode } = await import('../../src/state/devices/changes.ts');

const read = (name: string): unknown => JSON.parse(readFileSync(`../vectors/${name}.json`, 'utf8'));
const { chains, cluster, person } = read('devices') as {
  chains: { name: string; answers: string[] }[];
  cluster: string;
  person: string;
};

const told = (name: string) => readPersonDevices(new Reader(bytesOf(chains.find((one) => one.name === name)?.answers[0] ?? '')));
/** On day 100 the first device lists two more and a code, on day 110 it strikes the code off. */
const story = told('a lost paper that two older devices ended');
const upTo = (number: number) =>
  new DeviceChain(person).extend({ ...story, number, lists: story.lists.slice(0, number) }, [cluster]);

test('a device is asked about after 90 days without use, and again 90 days after it was kept', async () => {
  const source = { nowUs: 189 * DAY_US };
  const devices = new OwnDevices({ source, device: person, committee: { cluster: bytesOf(cluster) } } as unknown as Chat);
  devices.lists = await upTo(3);
  const [phone = '', tablet = ''] = devices.others.map(({ key }) => key);
  devices.mine = { person, name: 'ada', standing: 'device', number: 3, usedUs: new Map([[tablet, 150 * DAY_US]]), ballots: [] };
  const sleeperOn = (day: number) => ((source.nowUs = day * DAY_US), devices.inactiveDevice?.key);
  assert.deepEqual([sleeperOn(189), sleeperOn(190)], [undefined, phone]);
  devices.keepInactiveDevice(phone);
  assert.deepEqual([sleeperOn(239), sleeperOn(240), sleeperOn(280)], [undefined, tablet, phone]);
});

test('a chain tells which lists a key has signed, also as the second device of an override', async () => {
  const lists = await upTo(story.lists.length);
  const { signed, second } = story.lists.find((one) => one.second !== null) ?? assert.fail();
  const signers = [...lists.ever.keys()].filter((key) => lists.signedBy(key).map(toHex).includes(toHex(signed.payload)));
  assert.deepEqual(signers.sort(), [signed.author, second?.author].sort());
});

test('“Not me” signs the ballot that ends a code, if a second device can join it', async () => {
  const lists = await upTo(4);
  const code = [...lists.ever.values()].find(({ isCode }) => isCode)?.key ?? '';
  const ordered = async (day: number) => {
    const payloads: string[] = [];
    const chat = {
      ...{ me: person, device: person, source: { nowUs: day * DAY_US } },
      ...{ lists: { fresh: () => lists }, devices: { refresh: () => undefined } },
      order: (operation: Operation) => (payloads.push(toHex(encodeOperation(operation))), { kind: 'agreed' }),
    };
    assert.equal(await stopCode(chat as unknown as Chat, { list: 4, timeUs: 0, code, added: [] }), '');
    return payloads;
  };
  assert.deepEqual(await ordered(110), [toHex(story.lists[4]?.signed.payload ?? assert.fail())]);
  assert.ok(!(await upTo(5)).hasVote(code, 110 * DAY_US));
  // By then it is dead anyway.
  assert.deepEqual(await ordered(200), []);
});

test('notes have the terminal’s bytes, and many take several lines', () => {
  const notes: Note[] = [
    { kind: 'read', room: 'lobby', next: 12 },
    { kind: 'preference', room: 'lobby', level: 3 },
    { kind: 'draft', room: 'lobby', text: 'so do', reply: 7 },
  ];
  const [line = new Uint8Array()] = linesOf(notes);
  assert.ok(JSON.stringify(read('sealed')).includes(`"content":"${toHex(line)}"`));
  assert.deepEqual([notesIn(line), notesIn(line.slice(0, -1))], [notes, notes.slice(0, 2)]);
  const long = [9_000, 20_000, 9_000].map((length): Note => ({
    kind: 'draft',
    room: 'a',
    text: 'x'.repeat(length),
    reply: null,
  }));
  assert.deepEqual(linesOf(long).map(notesIn), [[long[0]], [long[2]]]);
});

// K14
test('pins have the same bytes and the same precedence as in the command-line client', () => {
  const { steps, entry } = read('pins') as { steps: { pin: Pin; index: number; is_due: boolean }[]; entry: string };
  const pins = steps.map(({ pin }) => pin);
  const bytes = encodePins(pins);
  assert.equal(toHex(bytes), entry);
  assert.deepEqual([pinsIn(bytes), pinsIn(bytes.slice(0, -1)), notesIn(bytes)], [pins, pins.slice(0, -1), []]);
  let set: PinSet = [];
  for (const { pin, index, is_due } of steps) {
    assert.equal(isDue(set, pin, index), is_due, `entry ${index}`);
    set = withPin(set, pin, index);
  }
  assert.deepEqual(
    set,
    steps.slice(-2).map(({ pin, index }) => ({ ...pin, index })),
  );
});
