/**
 * A slow uplink, as TCP proxies on loopback. The bytes of all connections share one first-in,
 * first-out queue, like those in a home router without active queue management.
 */

import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';

/** How much traffic the queue holds. A sender waits while it is full; nothing is dropped. */
const QUEUE_MS = 250;
/** A packet's payload, and its Ethernet, IP and TCP headers. */
const PAYLOAD_BYTES = 1_448;
const HEADER_BYTES = 66;
/** Bytes leave the queue in groups of this size, because timers are coarser than one packet. */
const GROUP_BYTES = 4 * PAYLOAD_BYTES;

/** Runs actions in order, each no earlier than its time. */
class Schedule {
  readonly #actions: { atMs: number; run(): void }[] = [];
  #timer: NodeJS.Timeout | undefined;

  add(atMs: number, run: () => void): void {
    if (this.#actions.push({ atMs, run }) === 1) {
      this.#runDue();
    }
  }

  #runDue(): void {
    clearTimeout(this.#timer);
    while ((this.#actions[0]?.atMs ?? Infinity) <= performance.now()) {
      this.#actions.shift()?.run();
    }
    const [next] = this.#actions;
    if (next !== undefined) {
      this.#timer = setTimeout(() => this.#runDue(), Math.max(0, next.atMs - performance.now()));
    }
  }
}

export class Uplink {
  /** The bytes that have entered the queue, including packet headers. */
  sentBytes = 0;
  readonly #bytesPerMs: number;
  readonly #oneWayMs: number;
  readonly #servers: Server[] = [];
  readonly #up = new Schedule();
  readonly #down = new Schedule();
  /** The time at which the queue will be empty. */
  #emptyMs = 0;

  constructor(mbit: number, roundTripMs: number) {
    this.#bytesPerMs = mbit * 125;
    this.#oneWayMs = roundTripMs / 2;
  }

  /** Returns a loopback port that leads through the uplink to another loopback port. */
  async forwardTo(port: number): Promise<number> {
    const server = createServer({ noDelay: true }, (near) =>
      this.#join(near, connect({ host: '127.0.0.1', port, noDelay: true })),
    );
    this.#servers.push(server);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return (server.address() as AddressInfo).port;
  }

  close(): void {
    this.#servers.forEach((server) => server.close());
  }

  #join(near: Socket, far: Socket): void {
    const down = (run: () => void) => this.#down.add(performance.now() + this.#oneWayMs, run);
    // The TCP handshake waits in the queue too, and then takes a round trip.
    near.pause();
    this.#send(0, () => down(() => near.resume()));
    near.on('data', (data: Buffer) => {
      for (let at = 0; at < data.length; at += GROUP_BYTES) {
        const group = data.subarray(at, at + GROUP_BYTES);
        this.#send(group.length, () => far.write(group));
      }
      const excessMs = this.#emptyMs - performance.now() - QUEUE_MS;
      if (excessMs > 0) {
        near.pause();
        setTimeout(() => near.resume(), excessMs);
      }
    });
    far.on('data', (data: Buffer) => down(() => near.write(data)));
    near.on('error', () => undefined).on('close', () => this.#send(0, () => far.end()));
    far.on('error', () => undefined).on('close', () => down(() => near.end()));
  }

  #send(payloadBytes: number, deliver: () => void): void {
    const bytes = payloadBytes + HEADER_BYTES * Math.max(1, Math.ceil(payloadBytes / PAYLOAD_BYTES));
    this.sentBytes += bytes;
    this.#emptyMs = Math.max(this.#emptyMs, performance.now()) + bytes / this.#bytesPerMs;
    this.#up.add(this.#emptyMs + this.#oneWayMs, deliver);
  }
}
