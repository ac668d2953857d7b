/** A lively evening in a made-up chat: for pictures of the page, and for working on its looks. */

import * as ed25519 from '@noble/ed25519';
import type { Page } from '@playwright/test';
import { toHex } from 'outvote-client/encoding';
import { type Content, encodeContent } from '../../src/lib/chat/content.ts';
import type { TestCluster } from 'outvote-client/test-support/cluster';
import type { Gateways } from './gateway.ts';

const NAMES = ['Mira', 'Jonas', 'Tove', 'Sam', 'Noor', 'Kim', 'Ola'] as const;
type Name = (typeof NAMES)[number];

const secretOf = (name: Name) => new Uint8Array(32).fill(10 + NAMES.indexOf(name));
const keyOf = (name: Name) => toHex(ed25519.getPublicKey(secretOf(name)));

export const ROOM = 'Thursday climbing';

class Evening {
  readonly #gateways: Gateways;
  readonly #daysAgo: number;

  constructor(gateways: Gateways, daysAgo = 0) {
    this.#gateways = gateways;
    this.#daysAgo = daysAgo;
  }

  async at(
    time: string,
    name: Name,
    room: string,
    content: Parameters<typeof encodeContent>[0],
    notify: Name[] = [],
  ): Promise<void> {
    const [hours = 0, minutes = 0] = time.split(':').map(Number);
    const date = new Date();
    date.setHours(hours, minutes, 0, 0);
    this.#gateways.clockUs = BigInt(date.valueOf() - this.#daysAgo * 24 * 3_600_000) * 1_000n;
    const operation = { kind: 'post-content', room, notify: notify.map(keyOf), content: encodeContent(content) } as const;
    await this.#gateways.act(secretOf(name), operation);
  }

  say(time: string, name: Name, text: string, more: { room?: string; reply?: number; notify?: Name[] } = {}): Promise<void> {
    const content: Content = { kind: 'text', text, reply: more.reply ?? null, originalTimeUs: null };
    return this.at(time, name, more.room ?? ROOM, content, more.notify);
  }

  react(name: Name, index: number, symbol: string): Promise<void> {
    return this.at('18:35', name, ROOM, { kind: 'reaction', index, symbol, isOn: true });
  }
}

/** Everybody, their rooms, and what they said in them. */
export async function tell(gateways: Gateways): Promise<void> {
  for (const name of NAMES) {
    await gateways.act(secretOf(name), { kind: 'register', name });
  }
  for (const [room, owner] of [
    ['lobby', 'Jonas'],
    ['Lost and found', 'Kim'],
    ['Hut weekend', 'Tove'],
    ['Book club', 'Noor'],
    [ROOM, 'Jonas'],
  ] as const) {
    const access = room === 'lobby' || room === 'Lost and found' ? 'public' : 'invite-only';
    await gateways.act(secretOf(owner), { kind: 'create-room', room, access });
    for (const name of NAMES.filter((other) => other !== owner && (room === ROOM || !['Ola', 'Kim'].includes(other)))) {
      const member = ed25519.getPublicKey(secretOf(name));
      await gateways.act(
        secretOf(access === 'public' ? name : owner),
        access === 'public' ? { kind: 'join', room } : { kind: 'invite', room, member },
      );
    }
  }
  const before = new Evening(gateways, 2);
  await before.say('15:20', 'Ola', 'Hi all. Noor sent me the link.', { room: 'lobby' });
  await before.say('16:20', 'Kim', 'whose blue bottle is this?', { room: 'Lost and found' });
  const today = new Evening(gateways);
  for (let at = 0; at < 12; at += 1) {
    await today.say('17:20', 'Tove', `idea ${at} for the hut`, { room: 'Hut weekend' });
  }
  for (const text of ['who is at page 200?', 'me', 'chapter nine made me cry']) {
    await today.say('19:40', 'Noor', text, { room: 'Book club' });
  }
  await today.say('18:31', 'Jonas', 'Thursday: who is in?');
  await today.say('18:31', 'Jonas', 'I have the car until eleven.');
  for (const name of ['Mira', 'Tove', 'Sam', 'Noor'] as const) {
    await today.react(name, 1, '🙋');
  }
  await today.react('Kim', 1, '👍');
  await today.react('Ola', 1, '👍');
  const code =
    'Then petrol is shared. I even wrote `petrol.py` for it:\n```\ncost, people = 64, 4\nprint(cost / people)   # 16.0\n```';
  await today.say('18:40', 'Tove', code, { reply: 1 });
  const at = gateways.messages.filter(({ room }) => room === ROOM).length;
  await today.say('18:52', 'Mira', 'In! The long route.');
  await today.at('18:53', 'Mira', ROOM, { kind: 'edit', index: at, text: 'In! The long route, if it stays dry.' });
  await today.say('19:05', 'Sam', 'The wall is open until ten.');
  await today.say('19:38', 'Noor', 'wrong room');
  await gateways.act(secretOf('Noor'), { kind: 'hide-message', room: ROOM, index: at + 3 });
  await today.say('19:39', 'Noor', 'The hut is open until Sunday, I asked.');
  await today.say('19:41', 'Sam', '@Mira can you bring the long rope?', { notify: ['Mira'] });
  await today.say('19:42', 'Mira', 'Yes. Sixty metres, and a spare.');
  gateways.clockUs = null;
}

/** Makes the browser Mira's, who has read all but this many entries of each room. */
export async function becomeMira(
  page: Page,
  gateways: Gateways,
  { committee }: TestCluster,
  unread: Record<string, number>,
): Promise<void> {
  const cluster = toHex(committee.cluster);
  const rooms = [...gateways.chat.rooms.keys()].map((room) => [room, gateways.chat.next(room) - (unread[room] ?? 0)]);
  await page.goto(`${gateways.url(0)}/icon.svg`);
  await page.evaluate(
    async ([name, secret, publicKey, seen]) => {
      localStorage.setItem(`outvote.seen.${name}`, JSON.stringify(seen));
      localStorage.setItem('outvote.wrote', 'yes');
      const asked = indexedDB.open('outvote', 1);
      await new Promise((resolve) => {
        asked.onupgradeneeded = () => ['keys', 'sessions', 'outbox'].forEach((store) => asked.result.createObjectStore(store));
        asked.onsuccess = resolve;
      });
      const key = { kind: 'secret', publicKey: Uint8Array.from(publicKey), secret: Uint8Array.from(secret) };
      const put = asked.result.transaction('keys', 'readwrite').objectStore('keys').put(key, name);
      await new Promise((resolve) => {
        put.onsuccess = resolve;
      });
      asked.result.close();
    },
    [cluster, [...secretOf('Mira')], [...ed25519.getPublicKey(secretOf('Mira'))], rooms] as const,
  );
}
