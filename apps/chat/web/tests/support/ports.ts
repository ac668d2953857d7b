/**
 * Ports for the tests' servers. Other tests may run on this machine at the same time, and these
 * very ones, too.
 */

import { createServer } from 'node:net';

/**
 * Above those of the commands' own tests, and below those that the system gives to outgoing
 * connections.
 */
const FIRST_PORT = 30_000;
const PORTS_IN_A_BLOCK = 200;
const BLOCKS = 13;
/** A demo's replicas listen to each other so far above their pages. */
const LINK_PORT_OFFSET = 100;
/** Clusters that have their place in one block. */
const PLACES = 20;
/**
 * Tests that run side by side never look at the same places: a cluster that begins again leaves its
 * ports for a moment.
 */
const LANES = 4;
const LANE = Number(process.env['TEST_PARALLEL_INDEX'] ?? 0) % LANES;

/** Two runs rarely begin at the same place. */
let turn = process.pid;

/**
 * Makes `freePorts` begin at its first place again. A browser reuses a compiled script only if the
 * script has the same URL.
 */
export function reusePorts(): void {
  turn = process.pid;
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}

/** The first of four ports for pages; those of their replicas' links are free as well. */
export async function freePorts(): Promise<number> {
  for (let tried = 0; tried < (BLOCKS * PLACES) / LANES; tried += 1) {
    turn += 1;
    const place = (turn * LANES + LANE) % (BLOCKS * PLACES);
    const first = FIRST_PORT + Math.floor(place / PLACES) * PORTS_IN_A_BLOCK + (place % PLACES) * 4;
    const ports = [0, 1, 2, 3].flatMap((id) => [first + id, first + LINK_PORT_OFFSET + id]);
    if ((await Promise.all(ports.map(isFree))).every((free) => free)) {
      return first;
    }
  }
  throw new Error('no free ports');
}
