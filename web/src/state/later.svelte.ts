/** The parts of the page that are loaded after it: dialogs, details and the list of machines. */

type Parts = typeof import('../components/later.ts');

/** They are fetched by then at the latest, so that they also open offline. */
const IDLE_MS = 300;

class Later {
  parts = $state.raw<Parts | null>(null);
  hasFailed = $state(false);

  load(): void {
    import('../components/later.ts').then(
      (parts) => ([this.parts, this.hasFailed] = [parts, false]),
      () => (this.hasFailed = true),
    );
  }

  loadWhenIdle(): void {
    if ('requestIdleCallback' in globalThis) {
      requestIdleCallback(() => this.load(), { timeout: IDLE_MS });
    } else {
      setTimeout(() => this.load(), IDLE_MS);
    }
  }
}

export const later = new Later();
