/**
 * A copy of the web app's files, which lets the web app load while its server is down.
 *
 * The server is always asked for the start page first, so a reachable server decides the version.
 * Each build has its own cache. Its start page is stored last, and so marks it as complete.
 */

import { BUILD_LOCK } from './locks.ts';

/** A build's ID, and the Subresource Integrity digest of each file by its relative path. */
export type Build = { id: string; files: Record<string, string> };

/** How long the server may take to respond before the stored copy is used. */
const SILENCE_MS = 2_000;
/** The timeout for downloading one file. */
const DOWNLOAD_MS = 60_000;
/** The statuses with which a proxy reports that the replica behind it is down. */
const GATEWAY_ERRORS = [502, 503, 504];
const START_PAGE = 'index.html';
/** Files in this directory have a content hash in their names, so a stored copy is never stale. */
const HASHED = 'assets/';
/** Responses vary by request headers that do not change their decoded content. */
const MATCH = { ignoreVary: true };

export class StoredApp {
  readonly #scope: string;
  readonly #build: Build;
  /** Caches belong to the origin, which may serve several chats below different paths. */
  readonly #prefix: string;
  readonly #cacheName: string;
  #storing: Promise<string[] | null> | null = null;

  constructor(scope: string, build: Build) {
    [this.#scope, this.#build, this.#prefix] = [scope, build, `outvote.app ${scope} `];
    this.#cacheName = this.#prefix + build.id;
  }

  /**
   * Downloads this build's missing files, and refreshes the start page's headers, whose content
   * security policy lists the current members. Returns the files' URLs, or `null` after a failure.
   * The previous build then stays in use, and the next call continues the download.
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
    if (path.startsWith(HASHED)) {
      return this.#find(path).then((stored) => stored ?? fetch(request));
    }
    return Object.hasOwn(this.#build.files, path) ? this.#preferServer(request, path) : null;
  }

  async #preferServer(request: Request, path: string): Promise<Response> {
    const fetched = fetch(request);
    const silence = new Promise<null>((resolve) => setTimeout(resolve, SILENCE_MS, null));
    const response = await Promise.race([fetched.catch(() => null), silence]);
    return response !== null && !GATEWAY_ERRORS.includes(response.status) ? response : ((await this.#find(path)) ?? fetched);
  }

  /** Looks in this build first, and then in the other builds, starting with the newest. */
  async #find(path: string): Promise<Response | undefined> {
    try {
      for (const cacheName of [this.#cacheName, ...(await this.#otherCaches())]) {
        const stored = await caches.match(this.#urlOf(path), { ...MATCH, cacheName });
        if (stored !== undefined) {
          return stored;
        }
      }
    } catch {
      // Broken storage must not keep the web app from loading from its server.
    }
    return undefined;
  }

  async #download(): Promise<void> {
    // This fails at once if the server has another build, which that build's worker will store.
    const startPage = await this.#fetchVerified(START_PAGE);
    const cache = await caches.open(this.#cacheName);
    const wasComplete = await this.#isComplete(this.#cacheName);
    // Download one file at a time, to leave the browser's other connections to the chat.
    for (const path of Object.keys(this.#build.files).filter((path) => path !== START_PAGE)) {
      if ((await cache.match(this.#urlOf(path), MATCH)) === undefined) {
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
    const response = await fetch(this.#urlOf(path), { integrity, redirect: 'error', signal: AbortSignal.timeout(DOWNLOAD_MS) });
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
        [hasKeptOne, needed] = [true, missing];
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
