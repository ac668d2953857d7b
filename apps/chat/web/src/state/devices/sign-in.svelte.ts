/**
 * Links this browser to an existing user, with another device's link code or with the recovery
 * code. The browser creates a new key, and keeps its current identity until that key is on the
 * user's device list.
 */

import { makeNextKey, nextKey, RejectedError, settleNextKey, type Signer, type SigningKey } from 'outvote-client/core';
import { toHex } from 'outvote-client/encoding';
import { type Offer, readOffer } from '../../lib/devices/offer.ts';
import { type MyDevices, readMyDevices } from '../../lib/devices/responses.ts';
import { type SignInRecord, forgetSignIn, type Linked } from '../../lib/devices/sign-in-record.ts';
import { offerKey, ownerOf, readOfferCode, readRecoveryCode, recoveryKeys, secondOfferKey } from '../../lib/devices/codes.ts';
import { labelOf } from '../../lib/devices/labels.ts';
import { carriedBy, COMMITMENT_LABEL, Link } from '../../lib/devices/link.ts';
import { MAX_DEVICES } from '../../lib/devices/list.ts';
import type { DeviceRecord, DeviceChain } from '../../lib/devices/lists.ts';
import { nextList } from '../../lib/devices/plans.ts';
import { saveSetting, readSetting } from '../../lib/storage/settings.ts';
import { clearDrafts } from '../../lib/chat/drafts.ts';
import { encryptionKeyOf } from '../../lib/encryption/secrets.ts';
import { clearReadPositions } from '../../lib/chat/read-positions.ts';
import { failureMessage } from '../actions.ts';
import type { Chat } from '../chat.svelte.ts';
import { ChatSender } from '../sender.ts';
import { NO_CODE, setDevices, errorMessageOf } from './changes.ts';
import { ASK_MS } from './link-offer.svelte.ts';

const NO_OFFER = 'This code is wrong or has expired. Check it, or get a new one on your other device.';
const TAKEN = 'Another device has already used this code. If that was not yours, press “No” on your other device.';
const UNPROVEN =
  'This code cannot be verified, so nothing was linked. Too many machines may be lying. Try again with a new code.';
const NOT_ADDED = 'Your other device did not approve the link. Get a new code there, and try again.';
const FORGED_OWNER =
  'The machines claim that this code belongs to a person who did not make it. Too many of them are lying, so nothing was changed. Tell the people who run them.';
/**
 * How many consecutive polls must find neither offer before giving up, because a slow replica may
 * not know the second offer yet.
 */
const MAX_MISSES = 3;

/** The devices that a recovery may remove: one of them by its key, or all. */
export type Consent = { key: string } | 'all' | null;

const clusterOf = (chat: Chat) => toHex(chat.committee.cluster);

const signInRecordOf = (chat: Chat, key: SigningKey) =>
  readSetting(chat.devices.place('came', toHex(key.publicKey))) as SignInRecord | null;

function offerOf(chat: Chat, author: Signer): Promise<Offer | null> {
  return chat.source.ask({ kind: 'offer', key: author.publicKey }, author).then(readOffer);
}

async function senderOf(chat: Chat, key: SigningKey): Promise<ChatSender> {
  const sender = new ChatSender(chat.client, chat.cluster, {
    key,
    isUpgrading: () => chat.isUpgrading,
    nonceAccess: () => chat.source.ownNonceAccess(key),
    onAgreed: ({ verdict }) => chat.reached(verdict),
  });
  await sender.resume();
  return sender;
}

/** Looks up the user who owns a key. Returns `null` if the key belongs to nobody. */
async function lookUpOwner(chat: Chat, key: Signer): Promise<MyDevices | null> {
  try {
    return readMyDevices(await chat.source.ask({ kind: 'my-devices' }, key));
  } catch (error) {
    if (error instanceof RejectedError && error.code === 'not-registered') {
      return null;
    }
    throw error;
  }
}

/** Reloads the web app with this key if the expected signer has listed it. Returns true if so. */
async function adopt(chat: Chat, key: SigningKey): Promise<boolean> {
  const device = toHex(key.publicKey);
  const record = signInRecordOf(chat, key);
  const mine = await lookUpOwner(chat, key);
  const known = mine?.standing === 'device' ? (await chat.lists.freshAs(key, key.person)).ever.get(device) : undefined;
  // That signature covers all earlier lists. Any other signer could be a revoked device, on a fork
  // of the lists that hides its revocation.
  const signer = record?.by === 'device' ? record.oldDevice : (record?.code ?? known?.addedByKey);
  if (mine === null || known === undefined || known.addedByKey !== signer) {
    return false;
  }
  saveSetting(chat.devices.place('added', device), Date.now());
  await settleNextKey(clusterOf(chat), device, true);
  // A linking device will send its read positions. After a recovery none will arrive, so everything
  // counts as read.
  clearReadPositions(clusterOf(chat), localStorage, record?.by === 'device');
  if (key.person !== chat.me) {
    clearDrafts();
  }
  // The handshake has authenticated the name. After a recovery only the replicas know it.
  if (record?.by === 'device') {
    chat.people.verify(key.person, record.name);
  }
  localStorage.setItem(chat.nameSlotOf(key.person), chat.people.verifiedName(key.person) ?? mine.name);
  saveSetting(chat.devices.place('replaced'), true);
  await (await chat.offlineCopy)?.clear();
  history.replaceState(null, '', location.pathname + location.search);
  location.reload();
  return true;
}

/**
 * Resumes linking at startup. Adopts a key that was listed while the tab was closed, or fetches the
 * room keys of the recovery code that added this device. The code's secret is then deleted.
 */
export async function finishSignIn(chat: Chat, next: SigningKey | null): Promise<void> {
  if (next !== null && (await adopt(chat, next))) {
    return;
  }
  await (await chat.encryption.loadSharing()).takeFromCode();
  forgetSignIn(chat.device);
}

export class SignIn {
  /** The name of the user to link to, while the user is being asked to confirm. */
  asking = $state('');
  /** The confirmation digits that both devices show, and the name of the user being linked to. */
  shown = $state.raw<{ digits: string; name: string } | null>(null);
  /** The devices that a recovery would remove, all or one of them, while the user is asked. */
  removing = $state.raw<{ devices: (DeviceRecord & { usedUs: number })[]; isAll: boolean } | null>(null);
  /** Whether this browser has answered a link code, and waits for the other device. */
  isWaiting = $state(false);
  errorText = $state('');
  isBusy = $state(false);
  readonly #chat: Chat;
  #run = 0;

  constructor(chat: Chat) {
    this.#chat = chat;
  }

  /** Abandons the attempt that is under way. */
  stop(): void {
    this.#run += 1;
    this.asking = '';
    this.shown = null;
    this.errorText = '';
    this.isBusy = false;
    this.removing = null;
    this.isWaiting = false;
  }

  async #attempt(work: (isWanted: () => boolean) => Promise<string>): Promise<void> {
    this.stop();
    const run = this.#run;
    this.isBusy = true;
    const errorText = await work(() => run === this.#run).catch(errorMessageOf);
    if (run === this.#run) {
      this.errorText = errorText;
      this.isBusy = false;
      this.isWaiting = false;
      this.shown = errorText === '' ? this.shown : null;
    }
  }

  /**
   * Checks whether linking to this person may proceed. Returns `null` if so, `''` if the user must
   * confirm first, or an error message.
   */
  #checkLinking({ person, name }: { person: string; name: string }, isConfirmed: boolean): string | null {
    const chat = this.#chat;
    if (chat.name === null || chat.devices.isRevoked) {
      return null;
    }
    if (person === chat.me) {
      return `You are already signed in as ${name}.`;
    }
    this.asking = isConfirmed ? '' : name;
    return isConfirmed ? null : '';
  }

  async #newDevice(person: string, record: SignInRecord): Promise<{ key: SigningKey; sender: ChatSender }> {
    const chat = this.#chat;
    const key = await makeNextKey(clusterOf(chat), person);
    if (key === null) {
      throw new Error('this window cannot store a key: open the chat in an ordinary window, and allow cookies for it');
    }
    void navigator.storage?.persist().catch(() => false);
    saveSetting(chat.devices.place('came', toHex(key.publicKey)), record);
    return { key, sender: await senderOf(chat, key) };
  }

  async #giveUp(key: SigningKey, reason: string): Promise<string> {
    const device = toHex(key.publicKey);
    forgetSignIn(device);
    await settleNextKey(clusterOf(this.#chat), device, false);
    return reason;
  }

  /**
   * Links this browser with another device's link code. If the browser already has a name, it asks
   * for confirmation unless `isConfirmed` is set.
   */
  byDevice(typed: string, isConfirmed = false): Promise<void> {
    const chat = this.#chat;
    return this.#attempt(async (isWanted) => {
      const code = readOfferCode(typed);
      if (code === null) {
        return 'The code has twelve letters and digits. Compare it with your other device.';
      }
      const author = offerKey(code);
      // The web app may have been reloaded in the middle of the handshake.
      const waiting = await nextKey(clusterOf(chat));
      const before = waiting && signInRecordOf(chat, waiting);
      if (waiting !== null && before?.by === 'device' && before.offer === toHex(author.publicKey)) {
        return this.#handshake(code, before, { key: waiting, sender: await senderOf(chat, waiting) }, isWanted);
      }
      const offer = await offerOf(chat, author);
      if (offer === null || offer.answer !== null) {
        return (offer ?? (await offerOf(chat, secondOfferKey(code)))) === null ? NO_OFFER : TAKEN;
      }
      if (carriedBy(offer.untilUs) !== new Link(code, offer).proof) {
        return UNPROVEN;
      }
      const reason = this.#checkLinking(offer, isConfirmed);
      if (reason !== null || !isWanted()) {
        return reason ?? '';
      }
      const linked: Linked = { by: 'device', offer: toHex(author.publicKey), oldDevice: offer.by, name: offer.name };
      return this.#handshake(code, linked, await this.#newDevice(offer.person, linked), isWanted);
    });
  }

  /** Answers both offers, shows the digits, and waits for the list that adds this device. */
  async #handshake(
    code: string,
    linked: Linked,
    created: { key: SigningKey; sender: ChatSender },
    isWanted: () => boolean,
  ): Promise<string> {
    const chat = this.#chat;
    const { key, sender } = created;
    const first = offerKey(code);
    const second = secondOfferKey(code);
    const link = new Link(code, { person: key.person, by: linked.oldDevice, name: linked.name });
    const own = { device: toHex(key.publicKey), encryptionKey: await encryptionKeyOf(key.publicKey), label: labelOf(navigator) };
    const commitment = { encryptionKey: link.commitment(own), label: COMMITMENT_LABEL };
    history.replaceState(null, '', `#device=${code}`);
    this.isWaiting = isWanted();
    for (let misses = 0; isWanted(); await new Promise((resolve) => setTimeout(resolve, ASK_MS))) {
      const later = await offerOf(chat, second).catch(() => undefined);
      const offer = later === null ? await offerOf(chat, first).catch(() => undefined) : later;
      if (offer === null) {
        const isListed = await adopt(chat, key).catch(() => undefined);
        misses += Number(isListed === false);
        if (isListed === true || misses === MAX_MISSES) {
          return isListed === true ? '' : this.#giveUp(key, NOT_ADDED);
        }
      } else if (offer !== undefined) {
        misses = 0;
        // The encryption key is revealed only once the nonce is fixed.
        const nonce = later ? this.#fixNonce(key, linked, carriedBy(later.untilUs)) : null;
        if (offer.answer === null) {
          const [answer, author] = nonce === null ? [commitment, first] : [own, second];
          const end = await sender.send({ kind: 'propose-device', ...answer }, null, author).end;
          // A reload may have sent this answer already. The next round shows whose was accepted.
          const isOver = end.kind === 'rejected' && end.code === 'revoked';
          if (isOver ? await isOpen(chat, author) : failureMessage(end) !== '') {
            return this.#giveUp(key, isOver ? NO_OFFER : failureMessage(end));
          }
        } else if (offer.answer.device !== own.device) {
          return this.#giveUp(key, TAKEN);
        }
        if (nonce !== null && isWanted()) {
          this.shown = { digits: link.digits(own, nonce), name: linked.name };
        }
      }
    }
    return '';
  }

  /** Returns the first nonce that any tab accepted. An attacker could search for a later one. */
  #fixNonce(key: SigningKey, linked: Linked, offered: number): number {
    linked.nonce ??= (signInRecordOf(this.#chat, key) as Linked | null)?.nonce;
    if (linked.nonce === undefined) {
      linked.nonce = offered;
      saveSetting(this.#chat.devices.place('came', toHex(key.publicKey)), linked);
    }
    return linked.nonce;
  }

  /** Lets the recovery code add this browser. It asks before it removes any device. */
  byCode(typed: string, isConfirmed = false, consent: Consent = null): Promise<void> {
    const chat = this.#chat;
    return this.#attempt(async () => {
      const code = readRecoveryCode(typed);
      const mine = code === null ? null : await lookUpOwner(chat, recoveryKeys(code).signer);
      if (code === null || mine === null) {
        return NO_CODE;
      }
      const { signer, secret } = recoveryKeys(code);
      const paper = toHex(signer.publicKey);
      const fetch = () => chat.lists.freshAs(signer, mine.person);
      const lists = await fetch();
      if ((await ownerOf(code, lists)) === 'forged') {
        return FORGED_OWNER;
      }
      const outvoted = isRevoked(lists, paper);
      if (outvoted && !lists.hasVote(paper, chat.source.nowUs)) {
        return 'This code was removed and no longer works. Do you have a newer one?';
      }
      const reason = this.#checkLinking(mine, isConfirmed);
      if (reason !== null) {
        return reason;
      }
      const devices = lists.keys.filter(({ isCode }) => !isCode);
      if (outvoted ? consent !== 'all' : consent === null && devices.length >= MAX_DEVICES) {
        const used = devices.map((one) => ({ ...one, usedUs: mine.usedUs.get(one.key) ?? one.sinceUs }));
        this.removing = { devices: used.sort((a, b) => a.usedUs - b.usedUs), isAll: outvoted };
        return '';
      }
      const record: SignInRecord = { by: 'code', code: paper, secret: toHex(secret), outvoted, sinceMs: Date.now() };
      const { key, sender } = await this.#newDevice(mine.person, record);
      const own = { key: toHex(key.publicKey), encryptionKey: await encryptionKeyOf(key.publicKey), label: labelOf(navigator) };
      const errorText = await setDevices(
        fetch,
        (now) => nextList(now, remainingDevices(now, paper, consent), { devices: [own] }),
        (list) => sender.send({ kind: 'set-devices', ...list }, null, signer).end,
      );
      if (errorText !== '') {
        return this.#giveUp(key, errorText);
      }
      return (await adopt(chat, key)) ? '' : 'This device does not appear in your account yet. Reload the page.';
    });
  }
}

const isOpen = async (chat: Chat, author: Signer) => (await offerOf(chat, author))?.answer === null;
const isRevoked = (lists: DeviceChain, key: string) => (lists.ever.get(key)?.revocation ?? null) !== null;

/**
 * Returns the keys that stay when a code adds a device. A revoked code trusts none of the present
 * keys, because a thief may have revoked it.
 */
function remainingDevices(lists: DeviceChain, code: string, consent: Consent): DeviceRecord[] {
  if (consent === 'all') {
    return [...lists.ever.values()].filter(({ key }) => key === code);
  }
  if (isRevoked(lists, code)) {
    throw new Error('one of your devices has removed this code just now. Try again to use the code anyway');
  }
  return lists.keys.filter(({ key }) => key !== consent?.key);
}
