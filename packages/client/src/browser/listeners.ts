/** The user's callbacks for one kind of event. */
export class Listeners<T> {
  readonly #entries = new Set<{ listener(event: T): void }>();

  get isEmpty(): boolean {
    return this.#entries.size === 0;
  }

  /** Returns a function that removes the listener. */
  add(listener: (event: T) => void): () => void {
    const entry = { listener };
    this.#entries.add(entry);
    return () => void this.#entries.delete(entry);
  }

  /** Each listener runs in its own microtask, so that its exceptions cannot disturb the client. */
  emit(event: T): void {
    this.#entries.forEach((entry) => queueMicrotask(() => this.#entries.has(entry) && entry.listener(event)));
  }
}
