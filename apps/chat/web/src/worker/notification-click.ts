/** Opens the message that a notification announced, in an existing tab if there is one. */
export async function openNotification(worker: ServiceWorkerGlobalScope, message: { room: string }): Promise<void> {
  const { scope } = worker.registration;
  const tabs = await worker.clients.matchAll({ type: 'window', includeUncontrolled: true });
  // Another chat may be served below another path of the same host.
  const tab = tabs.find(({ url }) => new URL('.', url).href === scope);
  if (tab === undefined) {
    await worker.clients.openWindow(`${scope}#${encodeURIComponent(message.room)}`);
  } else {
    tab.postMessage(message);
    await tab.focus();
  }
}
