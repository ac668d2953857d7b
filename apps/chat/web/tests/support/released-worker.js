// Leads from a notification to its message, in browsers that show them only through a service
// worker. It answers no request and keeps nothing.

async function lead(line) {
  const { scope } = self.registration;
  const pages = await self.clients.matchAll({ type: 'window', includeUncontrolled: true });
  // Another chat may lie below another path of the same host.
  const page = pages.find(({ url }) => new URL('.', url).href === scope);
  if (page === undefined) {
    await self.clients.openWindow(`${scope}#${encodeURIComponent(line.room)}`);
  } else {
    page.postMessage(line);
    await page.focus();
  }
}

self.addEventListener('install', () => self.skipWaiting());
self.addEventListener('notificationclick', (event) => {
  event.notification.close();
  event.waitUntil(lead(event.notification.data));
});
