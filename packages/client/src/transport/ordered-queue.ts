/** A queue with removal. A new iterator for each item would skip all deleted entries again, which takes quadratic time. */
export class OrderedQueue<T> {
  readonly #items = new Set<T>();
  #cursor: Iterator<T, undefined> | undefined;

  get size(): number {
    return this.#items.size;
  }

  add(item: T): void {
    this.#items.add(item);
  }

  delete(item: T): boolean {
    const wasQueued = this.#items.delete(item);
    if (this.#items.size === 0) this.#cursor = undefined;
    return wasQueued;
  }

  shift(): T | undefined {
    if (this.#items.size === 0) return undefined;
    const item = (this.#cursor ??= this.#items.values()).next().value as T;
    this.delete(item);
    return item;
  }
}
