/** The old device's side of linking a new one. `lib/devices/link.ts` has the handshake's values. */

import { areEqual } from 'outvote-client/encoding';
import { type Offer, type Proposal, readOffer } from '../../lib/devices/offer.ts';
import { newOfferCode, offerKey, secondOfferKey } from '../../lib/devices/codes.ts';
import { COMMITMENT_LABEL, deadlineWith, Link, newNonce } from '../../lib/devices/link.ts';
import { MAX_DEVICES } from '../../lib/devices/list.ts';
import { failureMessage } from '../actions.ts';
import type { Chat } from '../chat.svelte.ts';
import { addDevice, supply, TOO_MANY, errorMessageOf } from './changes.ts';

export const ASK_MS = 500;
/** How long an offer lasts. */
const OFFER_MS = 600_000;
const NO_DEADLINE = 2n ** 64n - 1n;

const EXPIRED = 'This code has expired.';
const FORGED =
  'The new device’s response was forged or changed on its way, so no device was added. Either somebody else has seen the code, or too many machines are lying.';

export class LinkOffer {
  /** The link code; `''` until the replicas have the offer. */
  code = $state('');
  /** Whether a device has answered, and the handshake is under way. */
  isAnswered = $state(false);
  asking = $state.raw<(Proposal & { digits: string }) | null>(null);
  errorText = $state('');
  isBusy = $state(false);
  readonly #chat: Chat;
  /** The code of the attempt that is under way. */
  #attempt: string | null = null;

  constructor(chat: Chat) {
    this.#chat = chat;
  }

  async begin(): Promise<void> {
    const isFull = this.#chat.devices.others.length + 1 >= MAX_DEVICES;
    this.code = '';
    this.isAnswered = false;
    this.asking = null;
    this.errorText = isFull ? TOO_MANY : '';
    if (isFull) {
      return;
    }
    const code = (this.#attempt = newOfferCode());
    try {
      this.asking = await this.#handshake(code);
    } catch (error) {
      if (this.#attempt === code) {
        this.errorText = errorMessageOf(error);
        this.end();
      }
    }
  }

  async #handshake(code: string): Promise<Proposal & { digits: string }> {
    const { me, device, name } = this.#chat;
    const link = new Link(code, { person: me, by: device, name: name ?? '' });
    // Make a throwaway offer that nobody can accept, to learn the latest deadline by the replicas'
    // clock.
    const unused = offerKey(newOfferCode()).publicKey;
    await this.#offer(code, unused, NO_DEADLINE);
    const limitUs = await this.#wait(code, unused, ({ untilUs }) => untilUs);

    const first = offerKey(code).publicKey;
    const second = secondOfferKey(code).publicKey;
    await this.#offer(code, first, deadlineWith(link.proof, limitUs));
    this.code = code;
    const commitment = await this.#wait(code, first, ({ answer }) => answer);
    if (commitment.label !== COMMITMENT_LABEL) {
      throw new Error(FORGED);
    }
    this.isAnswered = true;

    const nonce = newNonce();
    await this.#offer(code, second, deadlineWith(nonce, limitUs));
    const answer = await this.#wait(code, second, (offer) => offer.answer);
    if (!areEqual(link.commitment(answer), commitment.encryptionKey)) {
      throw new Error(FORGED);
    }
    return { ...answer, digits: link.digits(answer, nonce) };
  }

  /** Replaces the person's offer. */
  async #offer(code: string, key: Uint8Array, untilUs: bigint): Promise<void> {
    const errorText = failureMessage(await this.#chat.order({ kind: 'offer-device', key, untilUs }));
    if (errorText !== '' || this.#attempt !== code) {
      throw new Error(errorText);
    }
  }

  /** Polls an offer until `pick` finds something. Throws once the offer or the attempt ends. */
  async #wait<T>(code: string, key: Uint8Array, pick: (offer: Offer) => T | null): Promise<T> {
    // Use a local deadline, because the chat's time does not advance while nobody writes.
    const endMs = Date.now() + OFFER_MS;
    for (;;) {
      const offer = await this.#chat.source.ask({ kind: 'offer', key }).then(readOffer, () => undefined);
      const found = offer ? pick(offer) : null;
      if (this.#attempt !== code || offer === null || (found === null && Date.now() > endMs)) {
        throw new Error(EXPIRED);
      }
      if (found !== null) {
        return found;
      }
      await new Promise((resolve) => setTimeout(resolve, ASK_MS));
    }
  }

  /** The user has confirmed the digits. Returns true if the device was added. */
  async confirm(): Promise<boolean> {
    if (this.asking === null) {
      return false;
    }
    const { device, encryptionKey, label } = this.asking;
    const attempt = this.#attempt;
    // From here on, closing the dialog does not withdraw the offer.
    this.isBusy = true;
    this.#attempt = null;
    this.errorText = await addDevice(this.#chat, { key: device, encryptionKey, label });
    this.isBusy = false;
    this.#attempt = this.errorText === '' ? null : attempt;
    if (this.errorText === '') {
      void supply(this.#chat, 'device', device).then(async () => (await this.#chat.devices.notebook()).publishAll());
    }
    return this.errorText === '';
  }

  /** Withdraws the offer. A device that has answered it sees that as a refusal. */
  end(): void {
    if (this.#attempt !== null) {
      void this.#chat.order({ kind: 'offer-device', key: offerKey(this.#attempt).publicKey, untilUs: 0n });
    }
    this.#attempt = null;
  }
}
