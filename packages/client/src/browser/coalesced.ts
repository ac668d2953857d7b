/**
 * Wraps `work` so that only one run is active at a time. All calls made during a run share the next
 * run.
 */
export function coalesced(work: () => Promise<void>): () => Promise<void> {
  let last = Promise.resolve();
  let next: Promise<void> | null = null;
  return () => {
    next ??= last.then(() => {
      next = null;
      return work();
    });
    last = next.catch(() => undefined);
    return next;
  };
}

/** Like `coalesced`, but each run gets the items of the calls that share it. */
export function batched<T>(work: (items: T[]) => Promise<void>): (item: T) => Promise<void> {
  const items: T[] = [];
  const run = coalesced(() => work(items.splice(0)));
  return (item) => (items.push(item), run());
}
