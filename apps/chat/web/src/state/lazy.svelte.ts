/** Lazily loads the bundle with the dialogs, the room details and the list of replicas. */

type Parts = typeof import('../components/lazy.ts');

/** The longest wait before the bundle is fetched, so that its screens also open offline later. */
const IDLE_MS = 300;

class LazyBundle {
  parts = $state.raw<Parts | null>(null);
  hasFailed = $state(false);

  async load(): Promise<void> {
    await import('../components/lazy.ts').then(
      (parts) => {
        this.parts = parts;
        this.hasFailed = false;
      },
      () => (this.hasFailed = true),
    );
  }

  loadWhenIdle(): void {
    if ('requestIdleCallback' in globalThis) {
      requestIdleCallback(() => void this.load(), { timeout: IDLE_MS });
    } else {
      setTimeout(() => void this.load(), IDLE_MS);
    }
  }
}

export const lazy = new LazyBundle();
