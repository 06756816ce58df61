/** V8's `Map` throws beyond 2^24 entries, and beyond 2^23 once entries are also being deleted. */
const PART_SIZE_MAX = 2 ** 22;

interface Part<K, V> {
  readonly map: Map<K, V>;
  /** A part keeps this link when it is removed, so that an iterator can continue. */
  next: Part<K, V> | undefined;
}

/** A map without a size limit. Like a `Map`, it iterates in insertion order, and includes entries added meanwhile. */
export class LargeMap<K, V extends object> {
  readonly #partSizeMax: number;
  #first: Part<K, V> = { map: new Map(), next: undefined };
  #last = this.#first;
  #size = 0;

  constructor(partSizeMax: number = PART_SIZE_MAX) {
    this.#partSizeMax = partSizeMax;
  }

  get size(): number {
    return this.#size;
  }

  get(key: K): V | undefined {
    for (let part: Part<K, V> | undefined = this.#first; part; part = part.next) {
      const value = part.map.get(key);
      if (value !== undefined) return value;
    }
    return undefined;
  }

  has(key: K): boolean {
    return this.get(key) !== undefined;
  }

  /** The key must be absent. */
  add(key: K, value: V): void {
    if (this.#last.map.size >= this.#partSizeMax) {
      this.#last.next = { map: new Map(), next: undefined };
      this.#last = this.#last.next;
    }
    this.#last.map.set(key, value);
    this.#size++;
  }

  delete(key: K): void {
    let previous: Part<K, V> | undefined;
    let part = this.#first;
    for (; !part.map.delete(key); previous = part, part = part.next) {
      if (part.next === undefined) return;
    }
    this.#size--;
    if (part.map.size > 0 || part.next === undefined) return;
    if (previous === undefined) this.#first = part.next;
    else previous.next = part.next;
  }

  /** Unlike a generator, the iterator can continue after a loop has left it. */
  values(): IterableIterator<V> {
    let part = this.#first;
    let values = part.map.values();
    const iterator: IterableIterator<V> = {
      [Symbol.iterator]: () => iterator,
      next: () => {
        for (;;) {
          const result = values.next();
          if (result.done !== true || part.next === undefined) return result;
          part = part.next;
          values = part.map.values();
        }
      },
    };
    return iterator;
  }
}
