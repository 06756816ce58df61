/**
 * Computes the page boundaries of a B+ tree from the lengths of its ordered keys and values alone. It runs twice on the
 * same lengths: first without the data, to count the pages, and then with the data, to split it into those pages.
 *
 * Pages are emitted in post-order: a branch page follows its children, and the root comes last. The ids of a page's
 * children are therefore known when it is written, and only one page per level is open at a time.
 *
 *     file order:  L1 L2 L3 B1 L4 L5 B2 R        R -> B1 B2,  B1 -> L1 L2 L3,  B2 -> L4 L5
 *
 * Pages are filled completely. A leaf takes overflow pages until little of it is unused. A branch page has at
 * least two children, regardless of their key lengths: bbolt asserts this of every page whose child it rebalances, and
 * would panic in the first compaction after a restore. A full branch page stays open until the next page has two
 * children, so that the last page can borrow children from it.
 */
import { ELEMENT_BYTES, PAGE_HEADER_BYTES, type PageAllocator, pagesFor } from "./page.ts";

const LEAF_ELEMENTS_MIN = 1;
const BRANCH_ELEMENTS_MIN = 2;
/** The fraction of a leaf that may stay unused. With one leaf each, values of a few KiB would waste up to half of the file. */
const LEAF_UNUSED_MAX = 1 / 16;

/** As in bbolt, a bucket that fits in a quarter of a page is inlined in its parent's leaf. */
const INLINE_PAGE_DIVISOR = 4;

export interface ClosedPage {
  /** 0 for leaves. */
  readonly level: number;
  readonly id: number;
  /** The number of pages occupied, including overflow pages. */
  readonly pages: number;
  /** Bytes in use, header included. */
  readonly contentBytes: number;
  /** The number of elements in the page. They are the level's oldest pending elements. */
  readonly count: number;
}

/** The location of a finished tree. */
export type TreeRoot =
  | { readonly kind: "page"; readonly id: number }
  | { readonly kind: "inline"; readonly contentBytes: number; readonly count: number };

export interface TreeLayoutOptions {
  readonly pageSize: number;
  readonly pages: PageAllocator;
  /** True if the whole tree may become an inline page, without a page id. Not allowed for the root bucket. */
  readonly inline: boolean;
  /** Called for every page, in file order. */
  readonly onPage?: (page: ClosedPage) => void;
}

export class TreeLayout {
  readonly #options: TreeLayoutOptions;
  readonly #levels: Level[] = [];

  constructor(options: TreeLayoutOptions) {
    this.#options = options;
  }

  /** Adds the next leaf element. */
  add(keyLength: number, valueLength: number): void {
    this.#addTo(0, keyLength, valueLength);
  }

  /** Closes the open pages. No elements may be added afterward. */
  finish(): TreeRoot {
    const leaves = this.#level(0);
    if (this.#options.inline && leaves.isOnlyPage && this.#fitsInline(leaves.openBytes)) {
      return { kind: "inline", contentBytes: leaves.openBytes, count: leaves.openCount };
    }
    for (let index = 0; ; index++) {
      const level = this.#level(index);
      for (const count of level.finalCounts()) {
        const id = this.#close(index, count);
        if (level.isRoot) return { kind: "page", id };
      }
    }
  }

  #fitsInline(contentBytes: number): boolean {
    return contentBytes <= this.#options.pageSize / INLINE_PAGE_DIVISOR;
  }

  #addTo(index: number, keyLength: number, valueLength: number): void {
    const level = this.#level(index);
    level.add(keyLength, valueLength, this.#options.pageSize);
    if (level.readyCount > 0) this.#close(index, level.readyCount);
  }

  #close(index: number, count: number): number {
    const { pageSize, pages, onPage } = this.#options;
    const level = this.#level(index);
    const { contentBytes, firstKeyLength } = level.take(count);
    const pageCount = pagesFor(contentBytes, pageSize);
    const id = pages.allocate(pageCount);
    onPage?.({ level: index, id, pages: pageCount, contentBytes, count });
    if (!level.isRoot) this.#addTo(index + 1, firstKeyLength, 0);
    return id;
  }

  #level(index: number): Level {
    return (this.#levels[index] ??= new Level(
      index === 0 ? LEAF_ELEMENTS_MIN : BRANCH_ELEMENTS_MIN,
    ));
  }
}

/**
 * The pending elements of one tree level: those of the open page and, once that page is full, the first few
 * of the next page.
 */
class Level {
  readonly #elementsMin: number;
  #keyLengths: number[] = [];
  #valueLengths: number[] = [];
  /** The size in bytes of the page that new elements are added to. */
  #bytes = PAGE_HEADER_BYTES;
  /** The element count of the full page that is waiting to be closed, or 0 if there is none. */
  #fullCount = 0;
  #closedPages = 0;

  constructor(elementsMin: number) {
    this.#elementsMin = elementsMin;
  }

  get openCount(): number {
    return this.#keyLengths.length;
  }

  get openBytes(): number {
    return this.#bytes;
  }

  get isOnlyPage(): boolean {
    return this.#closedPages === 0 && this.#fullCount === 0;
  }

  /** True if the level has closed exactly one page and has no pending elements. */
  get isRoot(): boolean {
    return this.#closedPages === 1 && this.openCount === 0;
  }

  /** The element count of the page that is ready to be closed, or 0 if there is none. */
  get readyCount(): number {
    return this.openCount - this.#fullCount >= this.#elementsMin ? this.#fullCount : 0;
  }

  add(keyLength: number, valueLength: number, pageSize: number): void {
    const bytes = ELEMENT_BYTES + keyLength + valueLength;
    const isFull = this.openCount >= this.#elementsMin && this.#endsBefore(bytes, pageSize);
    if (isFull && this.#fullCount === 0) {
      this.#fullCount = this.openCount;
      this.#bytes = PAGE_HEADER_BYTES;
    }
    this.#keyLengths.push(keyLength);
    this.#valueLengths.push(valueLength);
    this.#bytes += bytes;
  }

  #endsBefore(elementBytes: number, pageSize: number): boolean {
    if (this.#bytes + elementBytes <= pageSize) return false;
    if (this.#elementsMin !== LEAF_ELEMENTS_MIN) return true;
    const capacity = pagesFor(this.#bytes, pageSize) * pageSize;
    const unused = capacity - this.#bytes;
    return elementBytes > unused && unused <= capacity * LEAF_UNUSED_MAX;
  }

  /** Returns the element counts of the level's final pages, once all elements have been added. */
  finalCounts(): readonly number[] {
    const total = this.openCount;
    if (this.#fullCount === 0) return [total];
    const borrowed = this.#elementsMin - (total - this.#fullCount);
    const retained = this.#fullCount - borrowed;
    return retained >= this.#elementsMin ? [retained, this.#elementsMin] : [total];
  }

  /** Removes the oldest `count` elements, which become a page. */
  take(count: number): { contentBytes: number; firstKeyLength: number } {
    const firstKeyLength = this.#keyLengths[0] ?? 0;
    const contentBytes = this.#contentBytes(0, count);
    this.#bytes = this.#contentBytes(count, this.openCount);
    this.#keyLengths = this.#keyLengths.slice(count);
    this.#valueLengths = this.#valueLengths.slice(count);
    this.#fullCount = 0;
    this.#closedPages++;
    return { contentBytes, firstKeyLength };
  }

  #contentBytes(start: number, end: number): number {
    let bytes = PAGE_HEADER_BYTES + ELEMENT_BYTES * (end - start);
    for (let index = start; index < end; index++) {
      bytes += (this.#keyLengths[index] ?? 0) + (this.#valueLengths[index] ?? 0);
    }
    return bytes;
  }
}
