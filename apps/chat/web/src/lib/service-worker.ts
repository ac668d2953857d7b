/** Registers the service worker, whose source is in `src/worker`. */

import { baseUrl } from './base-url.ts';

/** The Trusted Types policy that the content security policy allows for the worker's URL. */
const POLICY = 'outvote-worker';

type Policies = {
  createPolicy(name: string, rules: { createScriptURL: () => string }): { createScriptURL(url: string): string };
};

/** The worker's URL. It is kept, because a policy can be created only once. */
let script: string | undefined;

/** Registers the worker unless it is registered already, and waits until a version is active. */
export async function registerWorker(): Promise<ServiceWorkerRegistration> {
  const url = `${baseUrl()}/notifications.js`;
  const { trustedTypes } = globalThis as { trustedTypes?: Policies };
  script ??= trustedTypes?.createPolicy(POLICY, { createScriptURL: () => url }).createScriptURL(url) ?? url;
  const registration = await navigator.serviceWorker.register(script);
  // `serviceWorker.ready` would accept the worker of another chat, served from a parent path.
  const worker = registration.installing ?? registration.waiting;
  while (registration.active === null && worker !== null && worker.state !== 'redundant') {
    await new Promise((resolve) => worker.addEventListener('statechange', resolve, { once: true }));
  }
  return registration;
}

/** The worker stores the web app only over HTTPS, so only there can it start offline. */
export const isAppStorable = () => location.protocol === 'https:';

/**
 * On HTTPS, makes the worker store the server's current version of the web app and its headers.
 */
export async function storeApp(): Promise<void> {
  try {
    if (isAppStorable()) {
      const registration = await registerWorker();
      registration.active?.postMessage('store');
      await registration.update();
    }
  } catch {
    // The server is down, or the browser has no service workers. The web app works without a copy.
  }
}
