const CHUNK_SIZE = 8192;

/**
 * An append-only list for millions of items. A plain array copies all of its items when it grows, which
 * blocks the event loop for tens of milliseconds.
 */
export class ChunkedList<T> {
  readonly #createChunk: () => { [at: number]: T };
  readonly #chunks: { [at: number]: T }[] = [];
  #length = 0;

  constructor(createChunk: () => { [at: number]: T } = () => []) {
    this.#createChunk = createChunk;
  }

  get length(): number {
    return this.#length;
  }

  push(item: T): void {
    const offset = this.#length % CHUNK_SIZE;
    if (offset === 0) this.#chunks.push(this.#createChunk());
    this.#chunks.at(-1)![offset] = item;
    this.#length++;
  }

  /** Returns the item at `position`, which must be less than `length`. */
  at(position: number): T {
    return this.#chunks[Math.floor(position / CHUNK_SIZE)]![position % CHUNK_SIZE]!;
  }
}

/** A chunked list of numbers, stored in typed arrays that the garbage collector does not scan. */
export class ChunkedNumberList extends ChunkedList<number> {
  constructor() {
    super(() => new Float64Array(CHUNK_SIZE));
  }
}
