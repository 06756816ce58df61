/**
 * Tracks the deadlines of all calls with a single timer. Most calls end long before their deadline, so
 * insertion and removal must be cheap: entries form a binary heap, and each stores its own index.
 * `base/lib/heap.ts` takes twice as long here, because its code is shared by many types of items.
 */
import type { Clock, Timer } from "../../base/env/env.ts";

/** An entry with a deadline. It can be in only one `Deadlines` at a time. */
export interface Expiring {
  /** Monotonic milliseconds; must not change while the entry is in a `Deadlines`. */
  deadlineMs: number;
  /** Index in the heap, or -1 if not in one. Written only by `Deadlines`. */
  heapIndex: number;
  onDeadline(): void;
}

/** Timers can fire this much early, so a deadline this close counts as expired. */
const EARLY_MS = 0.5;

export class Deadlines {
  readonly #clock: Clock;
  readonly #heap: Expiring[] = [];
  #timer: Timer | undefined;
  #timerAtMs = Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get size(): number {
    return this.#heap.length;
  }

  add(entry: Expiring): void {
    entry.heapIndex = this.#heap.length;
    this.#heap.push(entry);
    this.#siftUp(entry);
    if (entry.deadlineMs < this.#timerAtMs) this.#setTimer(entry.deadlineMs);
  }

  /** Does nothing if the entry is not in the heap. */
  remove(entry: Expiring): void {
    const index = entry.heapIndex;
    if (index < 0) return;
    entry.heapIndex = -1;
    const last = this.#heap.pop()!;
    if (last === entry) return;
    this.#put(last, index);
    this.#siftUp(last);
    this.#siftDown(last);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#timerAtMs = Infinity;
  }

  #put(entry: Expiring, index: number): void {
    this.#heap[index] = entry;
    entry.heapIndex = index;
  }

  #siftUp(entry: Expiring): void {
    let index = entry.heapIndex;
    while (index > 0) {
      const parent = this.#heap[(index - 1) >>> 1]!;
      if (parent.deadlineMs <= entry.deadlineMs) break;
      const parentIndex = parent.heapIndex;
      this.#put(parent, index);
      index = parentIndex;
    }
    this.#put(entry, index);
  }

  #siftDown(entry: Expiring): void {
    let index = entry.heapIndex;
    for (;;) {
      let child = 2 * index + 1;
      if (child >= this.#heap.length) break;
      const right = this.#heap[child + 1];
      if (right !== undefined && right.deadlineMs < this.#heap[child]!.deadlineMs) child += 1;
      const smaller = this.#heap[child]!;
      if (smaller.deadlineMs >= entry.deadlineMs) break;
      this.#put(smaller, index);
      index = child;
    }
    this.#put(entry, index);
  }

  #setTimer(atMs: number): void {
    this.#timer?.cancel();
    this.#timerAtMs = atMs;
    const delayMs = atMs - this.#clock.monotonicMs();
    this.#timer = this.#clock.setTimer(Math.max(0, Math.ceil(delayMs)), () => this.#expire());
  }

  #expire(): void {
    this.stop();
    const nowMs = this.#clock.monotonicMs() + EARLY_MS;
    let first = this.#heap[0];
    while (first !== undefined && first.deadlineMs <= nowMs) {
      this.remove(first);
      first.onDeadline();
      first = this.#heap[0];
    }
    if (first !== undefined) this.#setTimer(first.deadlineMs);
  }
}
