/** Serves the built web app as the real replicas do. */

import { readFileSync } from 'node:fs';
import type { ServerResponse } from 'node:http';

const DIST = '../dist';
const TYPES: Record<string, string> = { js: 'text/javascript', css: 'text/css', svg: 'image/svg+xml', html: 'text/html' };

/** The content security policy of a replica whose committee has these origins. */
export function policy(origins: string): string {
  return (
    `default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data: blob:; ` +
    `media-src 'self' blob:; connect-src 'self' ${origins}; ` +
    "manifest-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'; require-trusted-types-for 'script'; " +
    'trusted-types svelte-trusted-html outvote-worker'
  );
}

export function sendFile(response: ServerResponse, pathname: string): void {
  const path = pathname === '/' ? '/index.html' : pathname;
  const content = readFileSync(DIST + path);
  response.setHeader('content-type', TYPES[path.split('.').at(-1) ?? ''] ?? 'text/plain');
  // The name of an asset contains its digest.
  if (path.startsWith('/assets/')) {
    response.setHeader('cache-control', 'max-age=31536000, immutable');
  }
  response.end(content);
}
