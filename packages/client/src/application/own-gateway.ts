/** Finds the web API on the server of a page, which may have been opened through a deep link. */

/** The deepest path prefix that is tried, apart from the page's own directory. */
const MAX_DEPTH = 4;
const TIMEOUT_MS = 5_000;

async function isGateway(url: string): Promise<boolean> {
  try {
    const response = await fetch(`${url}/api/v1/cluster`, { signal: AbortSignal.timeout(TIMEOUT_MS) });
    // Many servers respond to every unknown path with their main page.
    return 'committee' in (await response.json());
  } catch {
    return false;
  }
}

/**
 * Returns the page's directory or its nearest parent that has the web API, which a proxy may serve
 * under a path prefix. While the server is unreachable, this returns all candidates.
 */
export async function ownGateways(directory: string): Promise<string[]> {
  const parts = directory.split('/');
  // The first three parts of a URL are its origin.
  const parents = Array.from({ length: MAX_DEPTH + 1 }, (_, up) => parts.slice(0, 3 + MAX_DEPTH - up).join('/'));
  const candidates = [...new Set([directory, ...parents])];
  const probes = candidates.length > 1 ? candidates.map((url) => ({ url, found: isGateway(url) })) : [];
  for (const { url, found } of probes) {
    if (await found) {
      return [url];
    }
  }
  return candidates;
}
