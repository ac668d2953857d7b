/** A proxy that delays a gateway's traffic in both directions, and records it. */

import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export type DistantGateway = { url: string; traffic: { sent: string; received: string }; close(): void };

export async function distantGateway(url: string, delayMs: number): Promise<DistantGateway> {
  const traffic = { sent: '', received: '' };
  const sockets = new Set<Socket>();
  // Timers of the same length fire in order, so the bytes keep their order.
  const forward = (from: Socket, to: Socket, direction: keyof typeof traffic) => {
    sockets.add(from.setNoDelay());
    from.on('data', (bytes) => {
      traffic[direction] += bytes.toString('latin1');
      setTimeout(() => to.write(bytes), delayMs);
    });
    from.on('close', () => setTimeout(() => to.end(), delayMs)).on('error', () => undefined);
  };
  const server = createServer((client) => {
    const gateway = connect(Number(new URL(url).port), '127.0.0.1');
    forward(client, gateway, 'sent');
    forward(gateway, client, 'received');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const close = () => (server.close(), sockets.forEach((socket) => socket.destroy()));
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, traffic, close };
}
