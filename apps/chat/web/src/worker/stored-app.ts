/**
 * A copy of the web app's files, which lets the web app load while its server is down.
 *
 * The server is always asked for the start page first, so a reachable server decides the version.
 * Each build has its own cache. Its start page is stored last, and so marks it as complete.
 *
 * Any script that the server has ever delivered can write to these caches. A stored file is
 * therefore checked against this build's list whenever it is used, and a file that is not on the
 * list is used only if the server does not deliver it.
 */

import { isOutage } from '../lib/client/outage.ts';
import { BUILD_LOCK } from './locks.ts';

/** A build's ID, and the Subresource Integrity digest of each file by its relative path. */
export type Build = { id: string; files: Record<string, string> };

/** How long the server may take to respond before the stored copy is used. */
const SILENCE_MS = 2_000;
/** The timeout for downloading one file. */
const DOWNLOAD_MS = 60_000;
const START_PAGE = 'index.html';
/** Files in this directory have a content hash in their names, so a stored copy is never stale. */
const HASHED = 'assets/';
/** Responses vary by request headers that do not change their decoded content. */
const MATCH = { ignoreVary: true };

async function integrityOf(response: Response): Promise<string> {
  const digest = new Uint8Array(await crypto.subtle.digest('SHA-256', await response.arrayBuffer()));
  return `sha256-${btoa(String.fromCharCode(...digest))}`;
}

/** Bypasses the browser's HTTP cache, and replaces its entry. */
const fetchUncached = ({ url, headers, redirect }: Request) => fetch(url, { headers, redirect, cache: 'reload' });

export class StoredApp {
  readonly #scope: string;
  readonly #build: Build;
  /** Caches belong to the origin, which may serve several chats below different paths. */
  readonly #prefix: string;
  readonly #cacheName: string;
  #storing: Promise<string[] | null> | null = null;

  constructor(scope: string, build: Build) {
    this.#scope = scope;
    this.#build = build;
    this.#prefix = `outvote.app ${scope} `;
    this.#cacheName = this.#prefix + build.id;
  }

  /**
   * Downloads this build's missing and modified files, and refreshes the start page's headers,
   * whose content security policy lists the current members. Returns the files' URLs, or `null`
   * after a failure. The previous build then stays in use, and the next call continues.
   */
  store(): Promise<string[] | null> {
    return (this.#storing ??= this.#download()
      .then(() => Object.keys(this.#build.files).map((path) => this.#urlOf(path)))
      .catch(() => null)
      .finally(() => (this.#storing = null)));
  }

  /** Returns the response to a request for a file of the web app, or `null` for other requests. */
  respond(request: Request): Promise<Response> | null {
    const { origin, pathname } = new URL(request.url);
    const url = origin + pathname;
    if (request.method !== 'GET' || !url.startsWith(this.#scope)) {
      return null;
    }
    const path = url.slice(this.#scope.length) || START_PAGE;
    const isHashed = path.startsWith(HASHED);
    const isListed = Object.hasOwn(this.#build.files, path);
    if (isHashed && isListed) {
      // A proxy may rewrite files, so the server's current response is the last resort.
      return this.#find(path).then((stored) => stored ?? this.#fetchVerified(path).catch(() => fetchUncached(request)));
    }
    return isHashed || isListed ? this.#preferServer(request, path) : null;
  }

  async #preferServer(request: Request, path: string): Promise<Response> {
    const fetched = this.#fetchCurrent(request, path);
    const silence = new Promise<null>((resolve) => setTimeout(resolve, SILENCE_MS, null));
    const response = await Promise.race([fetched.catch(() => null), silence]);
    return response !== null && !isOutage(response.status) ? response : ((await this.#find(path)) ?? fetched);
  }

  /**
   * Returns the server's current response. A compromised server can leave a modified file in the
   * browser's HTTP cache for a year, so that cache is believed only for a file of this build.
   */
  async #fetchCurrent(request: Request, path: string): Promise<Response> {
    const expected = this.#build.files[path];
    if (expected !== undefined) {
      // The original request comes first, because only it can make the browser ask for a password.
      const response = await fetch(request);
      if (isOutage(response.status) || (await integrityOf(response.clone())) === expected) {
        return response;
      }
    }
    return fetchUncached(request);
  }

  /** Looks in this build first, and then in the other builds, starting with the newest. */
  async #find(path: string): Promise<Response | undefined> {
    try {
      for (const cacheName of [this.#cacheName, ...(await this.#otherCaches())]) {
        const stored = await this.#read(cacheName, path);
        if (stored !== undefined) {
          return stored;
        }
      }
    } catch {
      // Broken storage must not keep the web app from loading from its server.
    }
    return undefined;
  }

  /**
   * Returns a stored file, unless it differs from this build's list. In that case it deletes the
   * file, and also the other builds, which cannot be checked and may have been modified as well.
   */
  async #read(cacheName: string, path: string): Promise<Response | undefined> {
    const stored = await caches.match(this.#urlOf(path), { ...MATCH, cacheName });
    // Other builds have their own start page, but they share files whose names contain a hash.
    const expected = cacheName === this.#cacheName || path.startsWith(HASHED) ? this.#build.files[path] : undefined;
    if (stored === undefined || expected === undefined) {
      return stored;
    } else if (stored.status === 200 && (await integrityOf(stored.clone())) === expected) {
      return stored;
    }
    await (await caches.open(cacheName)).delete(this.#urlOf(path), MATCH);
    await Promise.all((await this.#otherCaches()).map((name) => caches.delete(name)));
    return undefined;
  }

  async #download(): Promise<void> {
    // This fails at once if the server has another build, which that build's worker will store.
    const startPage = await this.#fetchVerified(START_PAGE);
    const cache = await caches.open(this.#cacheName);
    const wasComplete = await this.#isComplete(this.#cacheName);
    // Download one file at a time, to leave the browser's other connections to the chat.
    for (const path of Object.keys(this.#build.files).filter((path) => path !== START_PAGE)) {
      if ((await this.#read(this.#cacheName, path)) === undefined) {
        await cache.put(this.#urlOf(path), await this.#fetchVerified(path));
      }
    }
    await cache.put(this.#scope, startPage);
    if (!wasComplete) {
      await this.#deleteOldBuilds();
    }
  }

  async #fetchVerified(path: string): Promise<Response> {
    const integrity = this.#build.files[path] ?? '';
    const options = { integrity, redirect: 'error', signal: AbortSignal.timeout(DOWNLOAD_MS) } as const;
    // The browser's HTTP cache may hold a modified copy, too. The second attempt replaces that.
    const response = await fetch(this.#urlOf(path), options).catch(() =>
      fetch(this.#urlOf(path), { ...options, cache: 'reload' }),
    );
    if (!response.ok) {
      throw new Error(`${path} could not be downloaded (HTTP status ${response.status})`);
    }
    // Read the body now, because the timeout would also abort a later read.
    return new Response(await response.blob(), response);
  }

  /**
   * Keeps the builds that open tabs have locked, because they still load files on demand. The
   * previous complete build always stays, because a tab takes its locks only after it has started.
   */
  async #deleteOldBuilds(): Promise<void> {
    const locks = (await navigator.locks?.query())?.held ?? [];
    const urls = locks.flatMap(({ name }) => (name?.startsWith(BUILD_LOCK) ? name.slice(BUILD_LOCK.length) : []));
    let needed = await this.#missingIn(this.#cacheName, urls);
    let hasKeptOne = false;
    for (const name of await this.#otherCaches()) {
      const missing = await this.#missingIn(name, needed);
      if ((!hasKeptOne || missing.length < needed.length) && (await this.#isComplete(name))) {
        hasKeptOne = true;
        needed = missing;
      } else {
        await caches.delete(name);
      }
    }
  }

  async #missingIn(cacheName: string, urls: readonly string[]): Promise<string[]> {
    const found = await Promise.all(urls.map((url) => caches.match(url, { ...MATCH, cacheName })));
    return urls.filter((_, at) => found[at] === undefined);
  }

  async #isComplete(cacheName: string): Promise<boolean> {
    return (await caches.match(this.#scope, { ...MATCH, cacheName })) !== undefined;
  }

  /** The names of the other builds' caches, newest first. */
  async #otherCaches(): Promise<string[]> {
    return (await caches.keys()).filter((name) => name.startsWith(this.#prefix) && name !== this.#cacheName).reverse();
  }

  #urlOf(path: string): string {
    return path === START_PAGE ? this.#scope : this.#scope + path;
  }
}
