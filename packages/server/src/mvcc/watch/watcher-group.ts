import { FifoQueue } from "../../lib/fifo-queue.ts";
import { RangeMap } from "./range-map.ts";
import type { Watcher } from "./watcher.ts";

/** Most keys have one watcher, which is stored directly because a `FifoQueue` uses more memory than a watcher. */
type Watchers = Watcher | FifoQueue<Watcher>;

/** Finds the watchers of a key in time proportional to the number of matches. */
export class WatcherGroup {
  readonly #ranges = new RangeMap<Watchers>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  add(watcher: Watcher): void {
    this.#size++;
    const watchers = this.#ranges.get(watcher);
    if (watchers instanceof FifoQueue) {
      watchers.push(watcher);
    } else {
      this.#ranges.set(watcher, watchers === undefined ? watcher : createQueue(watchers, watcher));
    }
  }

  /** The watcher must be in the group. */
  delete(watcher: Watcher): void {
    this.#size--;
    const watchers = this.#ranges.get(watcher);
    if (watchers instanceof FifoQueue) {
      watchers.delete(watcher);
      if (watchers.size > 0) return;
    }
    this.#ranges.delete(watcher);
  }

  /** Visits the watchers of a key in a deterministic order. The group must not change meanwhile. */
  visit(key: string, visit: (watcher: Watcher) => void): void {
    this.#ranges.visit(key, (watchers) => {
      if (watchers instanceof FifoQueue) {
        watchers.forEach(visit);
      } else {
        visit(watchers);
      }
    });
  }
}

function createQueue(first: Watcher, second: Watcher): FifoQueue<Watcher> {
  const queue = new FifoQueue<Watcher>();
  queue.push(first);
  queue.push(second);
  return queue;
}
