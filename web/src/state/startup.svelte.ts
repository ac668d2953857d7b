/** From the first look at the committee to a chat that is ready. */

import { followHandover } from '../lib/handover.ts';
import { home } from '../lib/home.ts';
import type { Json } from '../lib/json.ts';
import { checkPin, COMMITTEE, type PinCheck, trust } from '../lib/pinned-committee.ts';
import { field, type Origin, originsIn, otherLoopback, Replicas } from '../lib/replicas.ts';
import { Chat } from './chat.svelte.ts';

/**
 * How long the page's own replica may take to show its committee: until then nobody else is known
 * who could be asked.
 */
const START_MS = 20_000;

export type Phase =
  | { kind: 'starting' }
  | { kind: 'failed'; why: string }
  | { kind: 'alarm'; change: PinCheck & { kind: 'changed' }; cluster: Json }
  | { kind: 'ready'; chat: Chat };

export class Startup {
  phase = $state.raw<Phase>({ kind: 'starting' });

  async start(): Promise<void> {
    this.phase = { kind: 'starting' };
    try {
      const own: Origin = { id: 0, url: home() };
      const cluster = await new Replicas([own]).getFrom(own, '/api/v1/cluster', START_MS);
      if (this.#moveToOwnAddress(cluster)) {
        return;
      }
      await followHandover(cluster, localStorage);
      const isKnown = localStorage.getItem(COMMITTEE) !== null;
      const found = checkPin(cluster, localStorage);
      if (found.kind === 'changed') {
        this.phase = { kind: 'alarm', change: found, cluster };
        return;
      }
      this.phase = { kind: 'ready', chat: await Chat.open(cluster, found.committee, isKnown && found.isNew) };
    } catch (error) {
      this.phase = { kind: 'failed', why: error instanceof Error ? error.message : String(error) };
    }
  }

  /**
   * A visitor who came by another name of this machine goes to the replica's own address: the other
   * replicas answer only the committee's own pages, and the browser keeps keys and the pinned
   * committee per address.
   */
  #moveToOwnAddress(cluster: Json): boolean {
    const me = Number(field(cluster, 'me') ?? -1);
    const own = originsIn(cluster).find((origin) => origin.id === me);
    const better = own === undefined ? null : otherLoopback(location.href, own.url);
    if (better !== null) {
      location.replace(better);
    }
    return better !== null;
  }

  /** The visitor trusts the changed committee. */
  async acceptChange(cluster: Json): Promise<void> {
    this.phase = { kind: 'ready', chat: await Chat.open(cluster, trust(cluster, localStorage), false) };
  }
}
