/**
 * Returns the web app's base URL. Requests are relative to it, so that the app also works under a
 * path prefix behind a proxy.
 */
export function baseUrl(): string {
  return new URL('.', document.baseURI).href.replace(/\/$/, '');
}

/** Returns true if the URL has a loopback address, which other machines cannot reach. */
export function isLocal(address = baseUrl()): boolean {
  return /^https?:\/\/(localhost|127(\.\d+){3}|\[::1\])([:/]|$)/.test(address);
}
