/** An item of a heap. It can be in only one heap at a time. */
export interface HeapItem {
  /** The item's index in the heap. Only `Heap` may use it. */
  heapIndex: number;
}

/**
 * A binary min-heap ordered by `isBefore`. It is not stable. Each item stores its own index, so any item can
 * be removed.
 */
export class Heap<T extends HeapItem> {
  readonly #items: T[] = [];
  readonly #isBefore: (a: T, b: T) => boolean;

  constructor(isBefore: (a: T, b: T) => boolean) {
    this.#isBefore = isBefore;
  }

  get size(): number {
    return this.#items.length;
  }

  peek(): T | undefined {
    return this.#items[0];
  }

  /** The item must not be in a heap. */
  push(item: T): void {
    this.#items.push(item);
    this.#siftUp(item, this.#items.length - 1);
  }

  pop(): T | undefined {
    const first = this.#items[0];
    if (first !== undefined) this.delete(first);
    return first;
  }

  has(item: T): boolean {
    return this.#items[item.heapIndex] === item;
  }

  /** Does nothing if the item is not in this heap. */
  delete(item: T): void {
    const items = this.#items;
    const { heapIndex } = item;
    if (items[heapIndex] !== item) return;
    const last = items.pop()!;
    if (last === item) return;
    const isBeforeParent = heapIndex > 0 && this.#isBefore(last, items[(heapIndex - 1) >>> 1]!);
    if (isBeforeParent) this.#siftUp(last, heapIndex);
    else this.#siftDown(last, heapIndex);
  }

  clear(): void {
    this.#items.length = 0;
  }

  /** Sifts `item` up from the vacant index `hole`. */
  #siftUp(item: T, hole: number): void {
    while (hole > 0) {
      const parent = (hole - 1) >>> 1;
      if (!this.#isBefore(item, this.#items[parent]!)) break;
      this.#put(this.#items[parent]!, hole);
      hole = parent;
    }
    this.#put(item, hole);
  }

  /** Sifts `item` down from the vacant index `hole`. */
  #siftDown(item: T, hole: number): void {
    const items = this.#items;
    const size = items.length;
    for (;;) {
      let child = 2 * hole + 1;
      if (child >= size) break;
      if (child + 1 < size && this.#isBefore(items[child + 1]!, items[child]!)) child += 1;
      if (!this.#isBefore(items[child]!, item)) break;
      this.#put(items[child]!, hole);
      hole = child;
    }
    this.#put(item, hole);
  }

  #put(item: T, heapIndex: number): void {
    this.#items[heapIndex] = item;
    item.heapIndex = heapIndex;
  }
}
