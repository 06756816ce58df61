import { Heap, type HeapItem } from "./heap.ts";

export interface DueEntry<T> extends HeapItem {
  readonly item: T;
  readonly dueMs: number;
}

/** A priority queue of items ordered by deadline. An item can be removed before it is due. */
export class DueQueue<T> {
  readonly #heap = new Heap<DueEntry<T>>((a, b) => a.dueMs < b.dueMs);

  get size(): number {
    return this.#heap.size;
  }

  /** Returns a handle with which the caller can remove the item. */
  add(item: T, dueMs: number): DueEntry<T> {
    const due = { item, dueMs, heapIndex: 0 };
    this.#heap.push(due);
    return due;
  }

  /** Does nothing if the item is not in the queue. */
  delete(due: DueEntry<T>): void {
    this.#heap.delete(due);
  }

  has(due: DueEntry<T>): boolean {
    return this.#heap.has(due);
  }

  hasDue(nowMs: number): boolean {
    const first = this.#heap.peek();
    return first !== undefined && first.dueMs <= nowMs;
  }

  /** Removes and returns the next item that is due. */
  takeDue(nowMs: number): T | undefined {
    return this.hasDue(nowMs) ? this.#heap.pop()?.item : undefined;
  }

  clear(): void {
    this.#heap.clear();
  }
}
