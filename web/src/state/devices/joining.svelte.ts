/**
 * This browser becomes a device of somebody who has a name: by another device's code, or by the
 * recovery code. It does so with a new key, and is what it was until that key is listed.
 */

import { Refused } from '../../lib/asker.ts';
import { areEqual, toHex } from '../../lib/bytes.ts';
import { type MyDevices, type Offer, readMyDevices, readOffer } from '../../lib/devices/answers.ts';
import { type Came, forgetCame } from '../../lib/devices/came.ts';
import { digitsOf, offerKey, readOfferCode, readRecoveryCode, recoveryKeys } from '../../lib/devices/codes.ts';
import { labelOf } from '../../lib/devices/labels.ts';
import { bytesOf, MOST_DEVICES } from '../../lib/devices/list.ts';
import type { Lists } from '../../lib/devices/lists.ts';
import { nextList } from '../../lib/devices/plans.ts';
import { keep, readKept } from '../../lib/kept.ts';
import { makeNextKey, nextKey, type OwnKey, settleNextKey } from '../../lib/keys.ts';
import type { Signer } from '../../lib/request.ts';
import { pairOf } from '../../lib/sealed/hpke.ts';
import { encryptionKeyOf } from '../../lib/sealed/secrets.ts';
import { clearSeen } from '../../lib/seen.ts';
import { whyNot } from '../actions.ts';
import type { Chat } from '../chat.svelte.ts';
import { Sender } from '../sender.svelte.ts';
import { NO_CODE, setDevices, troubleOf } from './changes.ts';
import { ASK_MS } from './offering.svelte.ts';

const NO_OFFER = 'This code is not good, or not any more. Compare it, or let your other device show a new one.';

const clusterOf = (chat: Chat) => toHex(chat.committee.cluster);

/** `null` for a key that belongs to nobody. */
async function whose(chat: Chat, key: Signer): Promise<MyDevices | null> {
  try {
    return readMyDevices(await chat.source.ask({ kind: 'my-devices' }, key));
  } catch (error) {
    if (error instanceof Refused && error.code === 'not-registered') {
      return null;
    }
    throw error;
  }
}

/** If a signed list has the key, the page begins anew with it. Says whether it does. */
async function adopt(chat: Chat, key: OwnKey): Promise<boolean> {
  const device = toHex(key.publicKey);
  const mine = await whose(chat, key);
  if (mine?.standing !== 'device' || !(await chat.lists.freshAs(key, key.person)).ever.has(device)) {
    return false;
  }
  await settleNextKey(clusterOf(chat), device, true);
  const came = readKept(chat.devices.place('came', device)) as Came | null;
  // Another device tells how far its person has read. After a loss nobody does, and all is old.
  clearSeen(clusterOf(chat), localStorage, came?.by === 'device');
  if (key.person !== chat.me) {
    sessionStorage.clear();
  }
  localStorage.setItem(chat.nameSlotOf(key.person), mine.name);
  keep(chat.devices.place('replaced'), true);
  history.replaceState(null, '', location.pathname + location.search);
  location.reload();
  return true;
}

/**
 * At the start: adopts a key that was listed while the page was closed, or takes the room keys of
 * the code that listed this one. The code's secret for that is kept no longer.
 */
export async function finishJoining(chat: Chat, next: OwnKey | null): Promise<void> {
  if (next !== null && (await adopt(chat, next))) {
    return;
  }
  const came = readKept(chat.devices.place('came')) as Came | null;
  if (came?.by === 'code') {
    await chat.sealed.takeFromCode(came.code, await pairOf(bytesOf(came.secret)));
  }
  forgetCame(chat.device);
}

export class Joining {
  /** Whose device this browser is to become, while the visitor is asked whether it is to. */
  asking = $state('');
  /** What both devices show, and the name that it is about. */
  shown = $state.raw<{ digits: string; name: string } | null>(null);
  trouble = $state('');
  isBusy = $state(false);
  readonly #chat: Chat;
  #run = 0;

  constructor(chat: Chat) {
    this.#chat = chat;
  }

  /** Whatever was begun comes to nothing. */
  stop(): void {
    this.#run += 1;
    [this.asking, this.shown, this.trouble, this.isBusy] = ['', null, '', false];
  }

  async #attempt(work: (isWanted: () => boolean) => Promise<string>): Promise<void> {
    this.stop();
    const run = this.#run;
    this.isBusy = true;
    const trouble = await work(() => run === this.#run).catch(troubleOf);
    if (run === this.#run) {
      [this.trouble, this.isBusy] = [trouble, false];
      this.shown = trouble === '' ? this.shown : null;
    }
  }

  /** Why this browser is not to go on for that person yet: `''` if it asks first, else `null`. */
  #hesitate({ person, name }: { person: string; name: string }, isSure: boolean): string | null {
    const chat = this.#chat;
    if (chat.name === null || chat.devices.isStruckOff) {
      return null;
    }
    if (person === chat.me) {
      return `You are ${name} here already.`;
    }
    this.asking = isSure ? '' : name;
    return isSure ? null : '';
  }

  async #newDevice(person: string, came: Came): Promise<{ key: OwnKey; sender: Sender }> {
    const chat = this.#chat;
    const key = await makeNextKey(clusterOf(chat), person);
    if (key === null) {
      throw new Error('this window keeps nothing: open the page in an ordinary window, and allow cookies for it');
    }
    void navigator.storage?.persist().catch(() => false);
    keep(chat.devices.place('came', toHex(key.publicKey)), came);
    const sender = new Sender(key, chat.committee, chat.replicas, chat.cluster, ({ verdict }) => chat.reached(verdict));
    await sender.resume();
    return { key, sender };
  }

  async #giveUp(key: OwnKey, why: string): Promise<string> {
    const device = toHex(key.publicKey);
    forgetCame(device);
    await settleNextKey(clusterOf(this.#chat), device, false);
    return why;
  }

  /** Answers another device's offer. A browser that has a name asks first, unless it `isSure`. */
  byDevice(typed: string, isSure = false): Promise<void> {
    return this.#attempt(async (isWanted) => {
      const code = readOfferCode(typed);
      if (code === null) {
        return 'The code has twelve signs. Compare it with your other device.';
      }
      const author = offerKey(code);
      const ask = () => this.#chat.source.ask({ kind: 'offer', key: author.publicKey }, author).then(readOffer);
      const offer = await ask();
      if (offer === null) {
        return NO_OFFER;
      }
      // The page may have been loaded anew while it showed the digits.
      let key = await nextKey(clusterOf(this.#chat));
      if (offer.answer !== null && (key === null || offer.answer.device !== toHex(key.publicKey))) {
        return 'Another device has answered this code. If that was not yours, press “No” on your other device.';
      }
      if (offer.answer === null || key === null) {
        const why = this.#hesitate(offer, isSure);
        if (why !== null || !isWanted()) {
          return why ?? '';
        }
        const made = await this.#newDevice(offer.person, { by: 'device' });
        key = made.key;
        const proposal = { encryptionKey: await encryptionKeyOf(key.publicKey), label: labelOf(navigator) };
        const end = await made.sender.send({ kind: 'propose-device', ...proposal }, null, author).end;
        if (end.kind !== 'agreed') {
          return this.#giveUp(key, end.kind === 'rejected' && end.code === 'revoked' ? NO_OFFER : whyNot(end));
        }
      }
      history.replaceState(null, '', `#device=${code}`);
      return this.#awaitList(key, author.publicKey, ask, isWanted);
    });
  }

  async #awaitList(key: OwnKey, offered: Uint8Array, ask: () => Promise<Offer | null>, isWanted: () => boolean): Promise<string> {
    const own = { device: toHex(key.publicKey), encryptionKey: await encryptionKeyOf(key.publicKey) };
    while (isWanted()) {
      const offer = await ask().catch(() => undefined);
      if (offer === null) {
        const isListed = await adopt(this.#chat, key).catch(() => undefined);
        if (isListed !== undefined) {
          return isListed ? '' : this.#giveUp(key, 'Your other device did not say yes. Let it show a new code.');
        }
      } else if (offer?.answer?.device === own.device && areEqual(offer.answer.encryptionKey, own.encryptionKey) && isWanted()) {
        this.shown = { digits: digitsOf(offered, { person: key.person, by: offer.by }, own), name: offer.name };
      }
      await new Promise((resolve) => setTimeout(resolve, ASK_MS));
    }
    return '';
  }

  /** Lets the recovery code list this browser. */
  byCode(typed: string, isSure = false): Promise<void> {
    const chat = this.#chat;
    return this.#attempt(async () => {
      const code = readRecoveryCode(typed);
      const keys = code === null ? null : recoveryKeys(code);
      const mine = keys && (await whose(chat, keys.signer));
      if (keys === null || mine === null) {
        return NO_CODE;
      }
      const [{ signer, secret }, fetch] = [keys, () => chat.lists.freshAs(keys.signer, mine.person)];
      const [paper, outvoted] = [toHex(signer.publicKey), mine.standing === 'struck-off'];
      if (outvoted && !(await fetch()).hasVote(paper, chat.source.nowUs)) {
        return 'This code was removed, and works no more. Do you have a newer one?';
      }
      const why = this.#hesitate(mine, isSure);
      if (why !== null) {
        return why;
      }
      const came: Came = { by: 'code', code: paper, secret: toHex(secret), outvoted, sinceMs: Date.now() };
      const { key, sender } = await this.#newDevice(mine.person, came);
      const own = { key: toHex(key.publicKey), encryptionKey: await encryptionKeyOf(key.publicKey), label: labelOf(navigator) };
      const trouble = await setDevices(
        fetch,
        (lists) => nextList(lists, stayingWith(lists, paper, mine), { devices: [own] }),
        (list) => sender.send({ kind: 'set-devices', ...list }, null, signer).end,
      );
      if (trouble !== '') {
        return this.#giveUp(key, trouble);
      }
      return (await adopt(chat, key)) ? '' : 'The machines do not show this device yet. Load the page anew.';
    });
  }
}

/**
 * Who stays when a code lists a device. One that was struck off trusts none of the present keys: a
 * thief may have done that. On a full list the device that was used longest ago makes room.
 */
function stayingWith(lists: Lists, code: string, { usedUs }: MyDevices) {
  const known = lists.ever.get(code);
  if (known?.struck) {
    return [known];
  }
  const devices = lists.keys.filter(({ isCode }) => !isCode).sort((a, b) => (usedUs.get(b.key) ?? 0) - (usedUs.get(a.key) ?? 0));
  return [...devices.slice(0, MOST_DEVICES - 1), ...lists.keys.filter(({ isCode }) => isCode)];
}
