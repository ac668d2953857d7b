/**
 * Where this page lies. Everything is asked for beside it, so that it also works below a path of a
 * proxy.
 */
export function home(): string {
  return new URL('.', document.baseURI).href.replace(/\/$/, '');
}

/** Whether this address works on one machine alone. */
export function isLocal(address = home()): boolean {
  return /^https?:\/\/(localhost|127(\.\d+){3}|\[::1\])([:/]|$)/.test(address);
}
