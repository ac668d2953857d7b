/**
 * Gateways in front of real replicas, for `client-scenes.js`. Each user of the scenes has its own
 * paths: `/USER/good/` is honest, `/USER/bad/` has the fault that `/USER/fault/NAME` selected, and
 * `/USER/count` says how often that fault has struck. All other paths lead to a replica.
 */

import { type IncomingMessage, request, type RequestListener, type ServerResponse } from 'node:http';
import { createInterface } from 'node:readline';
import type { ApplicationCluster } from './application.ts';

type Fault = { name: string; count: number };

const hex = (text: string) => Buffer.from(text).toString('hex');

/** Changes the text of messages in responses, and turns a receipt's result into a rejection. */
const falsify = (json: string) =>
  json.replaceAll(hex('true'), hex('fake')).replace(/\{\s*"done":\s*"00"\s*\}/, '{"refused":{"code":"fake","message":"fake"}}');

function relay(response: IncomingMessage, outgoing: ServerResponse, fault: Fault, route: string): void {
  if (fault.name === 'stalls' || fault.name === 'dies') {
    // The replicas have executed the request, but the client does not learn of it.
    fault.count += 1;
    outgoing.on('close', () => response.destroy());
    return void (fault.name === 'dies' && outgoing.destroy());
  }
  outgoing.writeHead(response.statusCode ?? 502, { 'content-type': 'application/json', 'cache-control': 'no-store' });
  const lines = createInterface({ input: response }).on('error', () => outgoing.destroy());
  let isFirst = true;
  lines.on('line', (line) => {
    const isWithheld = fault.name === 'withholds' && route === 'watch' && !isFirst;
    const sent = isWithheld ? '' : fault.name === 'lies' ? falsify(line) : line;
    fault.count += Number(sent !== line);
    isFirst = false;
    outgoing.write(`${sent}\n`);
  });
  lines.on('close', () => outgoing.end());
}

export function faultyGateways(cluster: ApplicationCluster): RequestListener {
  const faults = new Map<string, Fault>();
  return (incoming, outgoing) => {
    const [, user = '', kind, rest] = /^\/(\w+)\/(good|bad|fault|count)(.*)/.exec(incoming.url ?? '') ?? [];
    const fault = faults.get(user) ?? { name: 'none', count: 0 };
    if (kind === 'fault' || kind === 'count') {
      faults.set(user, kind === 'fault' ? { name: String(rest).slice(1), count: 0 } : fault);
      return void outgoing.writeHead(200, { 'cache-control': 'no-store' }).end(String(fault.count));
    }
    const route = kind === 'bad' ? /^\/api\/v1\/(submit|answers|watch)(?:-batch)?$/.exec(rest ?? '')?.[1] : undefined;
    fault.count += Number(route === 'watch' && fault.name === 'withholds');
    if (route === 'submit' && fault.name === 'drops') {
      fault.count += 1;
      return void outgoing.destroy();
    }
    const options = { method: incoming.method, headers: { 'content-type': 'application/json' }, agent: false };
    const forwarded = request(cluster.url(kind === 'bad' ? 1 : 2) + (rest ?? incoming.url), options, (response) => {
      response.on('error', () => outgoing.destroy());
      if (route === undefined) {
        response.pipe(outgoing.writeHead(response.statusCode ?? 502, response.headers));
      } else {
        relay(response, outgoing, fault, route);
      }
    });
    outgoing.on('close', () => forwarded.destroy());
    incoming.pipe(forwarded.on('error', () => outgoing.destroy()));
  };
}
