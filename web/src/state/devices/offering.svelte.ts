/** The old device's half of adding one: it offers a code, and asks about who answers. */

import { type Proposal, readOffer } from '../../lib/devices/answers.ts';
import { digitsOf, newOfferCode, offerKey } from '../../lib/devices/codes.ts';
import { MOST_DEVICES } from '../../lib/devices/list.ts';
import { whyNot } from '../actions.ts';
import type { Chat } from '../chat.svelte.ts';
import { addDevice, shareWith, TOO_MANY } from './changes.ts';

export const ASK_MS = 500;
/** How long an offer lasts. */
const OFFER_MS = 600_000;

export class Offering {
  /** `''` until the machines have it. */
  code = $state('');
  asking = $state.raw<(Proposal & { digits: string }) | null>(null);
  trouble = $state('');
  isBusy = $state(false);
  readonly #chat: Chat;
  /** The key of the offer that stands, or is on its way. */
  #key: Uint8Array | null = null;

  constructor(chat: Chat) {
    this.#chat = chat;
  }

  async begin(): Promise<void> {
    const chat = this.#chat;
    [this.code, this.asking, this.trouble] = ['', null, chat.devices.others.length + 1 >= MOST_DEVICES ? TOO_MANY : ''];
    if (this.trouble !== '') {
      return;
    }
    const code = newOfferCode();
    const key = (this.#key = offerKey(code).publicKey);
    this.trouble = whyNot(await chat.order({ kind: 'offer-device', key, isOpen: true }));
    if (this.trouble === '') {
      this.code = code;
      await this.#await(key);
    }
  }

  async #await(key: Uint8Array): Promise<void> {
    // The chat's time stands still while nobody writes.
    const endMs = Date.now() + OFFER_MS;
    while (this.#key === key) {
      const offer = await this.#chat.source.ask({ kind: 'offer', key }).then(readOffer, () => undefined);
      if (this.#key !== key) {
        return;
      }
      if (offer?.answer) {
        const { me, device } = this.#chat;
        this.asking = { ...offer.answer, digits: digitsOf(key, { person: me, by: device }, offer.answer) };
        return;
      }
      if (offer === null || Date.now() > endMs) {
        this.trouble = 'This code is not good any more.';
        return this.end();
      }
      await new Promise((resolve) => setTimeout(resolve, ASK_MS));
    }
  }

  /** Both show the same number. Says whether the device is listed. */
  async confirm(): Promise<boolean> {
    if (this.asking === null) {
      return false;
    }
    const { device, encryptionKey, label } = this.asking;
    const key = this.#key;
    // Closing the dialog now takes nothing back.
    [this.isBusy, this.#key] = [true, null];
    this.trouble = await addDevice(this.#chat, { key: device, encryptionKey, label });
    [this.isBusy, this.#key] = [false, this.trouble === '' ? null : key];
    if (this.trouble === '') {
      // The new device asks for what does not reach it.
      void shareWith(this.#chat, device).then(async () => (await this.#chat.devices.notebook()).tellAll());
    }
    return this.trouble === '';
  }

  /** Takes the offer back, which tells whoever answered it. */
  end(): void {
    if (this.#key !== null) {
      void this.#chat.order({ kind: 'offer-device', key: this.#key, isOpen: false });
    }
    this.#key = null;
  }
}
