/**
 * Answers the range requests of audio and video elements. The tab that plays a file downloads and
 * decrypts its chunks, so the worker holds no keys, and stopping it loses nothing.
 */

import { CLAIM, MEDIA_PATH, type MediaRequest } from './media-protocol.ts';
import { mediaResponse } from './media-response.ts';

/** How long a tab may take for one chunk, including its attempts at several replicas. */
const TAB_MS = 240_000;

export function serveMedia(worker: ServiceWorkerGlobalScope): void {
  const prefix = worker.registration.scope + MEDIA_PATH;
  worker.addEventListener('message', (event) => {
    // After a hard reload, a tab's requests bypass the worker until the worker claims the tab.
    if (event.data === CLAIM) {
      event.waitUntil(worker.clients.claim().then(() => event.ports[0]?.postMessage(true)));
    }
  });
  worker.addEventListener('fetch', (event) => {
    const { request, clientId } = event;
    if (request.url.startsWith(prefix)) {
      const [mediaToken = ''] = request.url.slice(prefix.length).split('?', 1);
      const read = (start: number, end: number) => askTab(worker, clientId, { mediaToken, start, end });
      event.respondWith(mediaResponse(request, read, navigator.userAgent));
    }
  });
}

async function askTab({ clients }: ServiceWorkerGlobalScope, clientId: string, request: MediaRequest): Promise<Uint8Array> {
  // Some browsers do not say which tab made a media request. Only the token's owner replies.
  const tab = await clients.get(clientId);
  const tabs = tab === undefined ? await clients.matchAll({ type: 'window' }) : [tab];
  const channels = tabs.map((one) => {
    const { port1, port2 } = new MessageChannel();
    one.postMessage(request, [port2]);
    return port1;
  });
  let timer: ReturnType<typeof setTimeout> | undefined;
  const bytes = await new Promise<Uint8Array | null>((resolve) => {
    timer = setTimeout(resolve, TAB_MS, null);
    channels.forEach((port) => (port.onmessage = ({ data }: MessageEvent<Uint8Array | null>) => resolve(data)));
  });
  clearTimeout(timer);
  channels.forEach((port) => port.close());
  if (bytes === null) {
    throw new Error('the tab could not download this part of the file');
  }
  return bytes;
}
