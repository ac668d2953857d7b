/** The share target. It only stores a draft and opens the web app, and never sends anything. */

import { baseUrl } from 'outvote-client/browser';
import { MAX_SHARED_BYTES, saveShare, shareOf, shareUrl, TOO_LARGE } from '../lib/chat/share-draft.ts';

export function serveShareTarget(worker: ServiceWorkerGlobalScope): void {
  worker.addEventListener('fetch', (event) => {
    if (event.request.method === 'POST' && event.request.url === shareUrl()) {
      event.respondWith(receive(event.request));
    }
  });
}

async function receive(request: Request): Promise<Response> {
  try {
    // Check the size before parsing the form, which copies it into memory.
    const body = await request.blob();
    const headers = { 'content-type': request.headers.get('content-type') ?? '' };
    const share = body.size > MAX_SHARED_BYTES ? TOO_LARGE : shareOf(await new Response(body, { headers }).formData());
    if (share.isTooLarge || share.text !== '' || share.files.length > 0) {
      await saveShare(share);
    }
    return Response.redirect(`${baseUrl()}/`, 303);
  } catch {
    const text = 'The shared items could not be stored. Free some space on this device, or open the chat and attach them there.';
    return new Response(text, { status: 507, headers: { 'content-type': 'text/plain; charset=utf-8' } });
  }
}
