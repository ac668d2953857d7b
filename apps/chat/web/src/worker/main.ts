/**
 * The service worker. It shows notifications, and keeps a copy of the web app.
 *
 * It keeps its released name, `notifications.js`, so that browsers update the existing
 * registration. A failed download does not fail the installation, because notifications need the
 * worker. It never reloads a tab.
 */

import { serveMedia } from './media.ts';
import { openNotification } from './notification-click.ts';
import { handlePush, renewSubscription } from './push.ts';
import { serveShareTarget } from './share.ts';
import { type Build, StoredApp } from './stored-app.ts';

declare const self: ServiceWorkerGlobalScope;
/** `service-worker.ts` defines this when it builds the worker. */
declare const BUILD: Build;

self.addEventListener('install', () => void self.skipWaiting());
self.addEventListener('push', (event) => event.waitUntil(handlePush(self.registration)));
self.addEventListener('pushsubscriptionchange', (event) => event.waitUntil(renewSubscription(self.registration)));
self.addEventListener('notificationclick', (event) => {
  event.notification.close();
  event.waitUntil(openNotification(self, event.notification.data ?? { room: '' }));
});

serveShareTarget(self);

// Without HTTPS the server is on the user's own machine, where other programs use the port, too.
if (self.location.protocol === 'https:') {
  serveMedia(self);
  const app = new StoredApp(self.registration.scope, BUILD);
  self.addEventListener('install', (event) => event.waitUntil(app.store()));
  self.addEventListener('activate', (event) => event.waitUntil(self.clients.claim()));
  self.addEventListener('message', (event) => {
    if (event.data === 'activate') {
      void self.skipWaiting();
    } else if (event.data === 'store') {
      event.waitUntil(app.store().then((files) => event.ports[0]?.postMessage(files)));
    }
  });
  self.addEventListener('fetch', (event) => {
    const response = app.respond(event.request);
    if (response !== null) {
      event.respondWith(response);
    }
  });
}
