import { checkFunction } from "../transport/check-argument.ts";

/** The application's callbacks for one event. */
export class Listeners<Args extends unknown[]> {
  readonly #entries = new Set<{ readonly listener: (...args: Args) => void }>();

  /** Returns a function that removes the listener. */
  add(listener: (...args: Args) => void): () => void {
    if (!listener) return () => undefined;
    checkFunction("listener", listener);
    const entry = { listener };
    this.#entries.add(entry);
    return () => void this.#entries.delete(entry);
  }

  /** A listener that throws must not stop the recipe. Its error becomes an uncaught exception, as with any event. */
  emit(...args: Args): void {
    for (const entry of this.#entries) {
      queueMicrotask(() => {
        if (this.#entries.has(entry)) entry.listener(...args);
      });
    }
  }
}
