import { Heap, type HeapItem } from "./heap.ts";

export interface Due<T> extends HeapItem {
  readonly item: T;
  readonly atMs: number;
}

/** A priority queue of items ordered by deadline. An item can be removed before it is due. */
export class DueQueue<T> {
  readonly #heap = new Heap<Due<T>>((a, b) => a.atMs < b.atMs);

  get size(): number {
    return this.#heap.size;
  }

  /** Returns a handle with which the caller can remove the item. */
  add(item: T, atMs: number): Due<T> {
    const due = { item, atMs, heapIndex: 0 };
    this.#heap.push(due);
    return due;
  }

  /** Does nothing if the item is not in the queue. */
  delete(due: Due<T>): void {
    this.#heap.delete(due);
  }

  isDue(nowMs: number): boolean {
    const first = this.#heap.peek();
    return first !== undefined && first.atMs <= nowMs;
  }

  /** Removes and returns the next item that is due. */
  takeDue(nowMs: number): T | undefined {
    return this.isDue(nowMs) ? this.#heap.pop()?.item : undefined;
  }

  clear(): void {
    this.#heap.clear();
  }
}
