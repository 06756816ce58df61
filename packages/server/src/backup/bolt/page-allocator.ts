import { FIRST_DATA_PAGE } from "./page.ts";

/**
 * Allocates page ids in file order. The planner and the writer make the same calls, each on its own
 * allocator, and therefore agree on every id.
 */
export class PageAllocator {
  #next = FIRST_DATA_PAGE;

  /** Allocates `pages` consecutive ids and returns the first. */
  allocate(pages: number): number {
    const first = this.#next;
    this.#next += pages;
    return first;
  }

  /** The first unallocated id, which the meta page stores as its high water mark. */
  get highWater(): number {
    return this.#next;
  }
}
