/**
 * Holds a dialog's change back while no replica is reachable. A signed request has its place in
 * the device's sequence and must be delivered, so only an unsigned change can be cancelled.
 */

import type { Chat } from './chat.svelte.ts';
import { view } from './view.svelte.ts';

const POLL_MS = 100;

class HeldChange {
  /** The dialog whose change is held. */
  #owner = $state.raw<object | null>(null);

  get isWaiting(): boolean {
    return this.#owner !== null && this.#owner === view.dialog;
  }

  /** Waits for a connection. Returns false if the user has left the dialog by then. */
  async untilConnected({ unconfirmed }: Chat): Promise<boolean> {
    const owner = view.dialog;
    while (view.dialog === owner && (!navigator.onLine || unconfirmed.isOffline)) {
      this.#owner = owner;
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
    this.#owner = this.#owner === owner ? null : this.#owner;
    return view.dialog === owner;
  }
}

export const heldChange = new HeldChange();
