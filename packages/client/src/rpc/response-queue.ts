/** A single-producer, single-consumer queue. Beyond `max` items, the oldest are dropped. */
export class ResponseQueue<T> implements AsyncIterable<T> {
  readonly #max: number;
  readonly #items: T[] = [];
  #isClosed = false;
  #error: Error | undefined;
  #wake: (() => void) | undefined;

  constructor(max: number) {
    this.#max = max;
  }

  push(item: T): void {
    if (this.#isClosed) return;
    if (this.#items.length === this.#max) this.#items.shift();
    this.#items.push(item);
    this.#wake?.();
  }

  /** Ends iteration after the queued items. */
  end(): void {
    this.#isClosed = true;
    this.#wake?.();
  }

  /** Makes iteration throw `error` after the queued items. */
  fail(error: Error): void {
    this.#error ??= error;
    this.end();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<T, void, void> {
    for (;;) {
      const item = this.#items.shift();
      if (item !== undefined) {
        yield item;
      } else if (this.#error !== undefined) {
        throw this.#error;
      } else if (this.#isClosed) {
        return;
      } else {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
      }
    }
  }
}
