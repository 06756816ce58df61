/**
 * The keys of all record blocks in the engine. They are held in memory and persisted as pages in the
 * `keyValueBlocks` bucket, so that startup does not have to scan the blocks:
 *
 *     page     u8 key bytes · key …              stored under the first block's key, or a lower one
 *
 * A page is written together with its blocks and rewritten when some of them are removed.
 */
import { toBuffer, bytesToKey, keyToBytes } from "../../../base/lib/bytes.ts";
import { CorruptionError } from "../../../base/lib/corruption-error.ts";

/** Pages are merged up to this many blocks. */
const PAGE_BLOCKS_MAX = 400;
const PREFIX_BYTES = 8;

interface Page {
  readonly key: string;
  /** Sorted. */
  readonly blocks: string[];
  /** The prefix of each block's key. Searching these avoids a cache miss for every string. */
  readonly prefixes: number[];
}

/** The new contents of a page, or undefined to delete it. The last change to a page wins. */
export type PageChange = readonly [key: Uint8Array, page: Uint8Array | undefined];

export function directoryEntry(key: Uint8Array): Uint8Array {
  const entry = Buffer.allocUnsafe(1 + key.length);
  entry[0] = key.length;
  entry.set(key, 1);
  return entry;
}

export class BlockDirectory {
  #pages: Page[] = [];
  /** The keys of `#pages`, in the form that `countUpTo` searches. */
  #pageKeys: Page = createPage("", []);
  #size = 0;

  /** The number of blocks. */
  get size(): number {
    return this.#size;
  }

  /** Adds a page read from the engine. Pages must arrive in order. */
  load(key: Uint8Array, bytes: Uint8Array): void {
    const page = toBuffer(bytes);
    const blocks: string[] = [];
    for (let pos = 0; pos < bytes.length;) {
      const end = pos + 1 + bytes[pos]!;
      if (end === pos + 1 || end > bytes.length) {
        throw new CorruptionError("bucket keyValueBlocks", bytesToKey(key), "invalid key");
      }
      blocks.push(page.toString("latin1", pos + 1, end));
      pos = end;
    }
    this.#addPage(createPage(bytesToKey(key), blocks));
  }

  /** Appends a block with a key above all others, to a new page or to the last one. */
  add(key: Uint8Array, startsPage: boolean): void {
    const block = bytesToKey(key);
    if (startsPage) this.#addPage(createPage(block, []));
    const { blocks, prefixes } = this.#pages.at(-1)!;
    blocks.push(block);
    this.#size++;
    prefixes.push(bytesPrefix(key));
  }

  /** The highest block key; empty if there is none. */
  get last(): string {
    return this.#pages.at(-1)?.blocks.at(-1) ?? "";
  }

  /** Returns the key of the only block that can contain `key`, if any. */
  findBlock(key: Uint8Array): string | undefined {
    const page = this.#findPage(key);
    const count = page === undefined ? 0 : countUpTo(page, key, bytesPrefix(key));
    return count === 0 ? undefined : page!.blocks[count - 1];
  }

  /** Returns the keys of the blocks that can contain a key from `first` up to and including `last`. */
  findBlocks(first: string, last: string): string[] {
    const found: string[] = [];
    const prefix = stringPrefix(first);
    const start = Math.max(0, countUpTo(this.#pageKeys, first, prefix) - 1);
    for (let position = start; position < this.#pages.length; position++) {
      const page = this.#pages[position]!;
      const from = position === start ? Math.max(0, countUpTo(page, first, prefix) - 1) : 0;
      for (let i = from; i < page.blocks.length; i++) {
        if (page.blocks[i]! > last) return found;
        found.push(page.blocks[i]!);
      }
    }
    return found;
  }

  /** Removes blocks. A page that shrinks is merged into its predecessor if it fits. */
  remove(removed: readonly string[]): PageChange[] {
    const positions = new Map<Page, number[]>();
    for (const block of removed) {
      const prefix = stringPrefix(block);
      const page = this.#pages[countUpTo(this.#pageKeys, block, prefix) - 1];
      const position = page === undefined ? -1 : countUpTo(page, block, prefix) - 1;
      if (page?.blocks[position] !== block) continue;
      positions.getOrInsert(page, []).push(position);
    }
    const changed = new Set<Page>();
    const pages: Page[] = [];
    for (const page of positions.size > 0 ? this.#pages : []) {
      const previous = pages.at(-1);
      if (positions.has(page)) {
        this.#size -= removeAt(page, positions.get(page)!);
        changed.add(page);
        const { length } = page.blocks;
        if (previous && length > 0 && previous.blocks.length + length <= PAGE_BLOCKS_MAX) {
          previous.blocks.push(...page.blocks.splice(0));
          previous.prefixes.push(...page.prefixes.splice(0));
          changed.add(previous);
        }
      }
      if (page.blocks.length > 0) pages.push(page);
    }
    if (changed.size > 0 && pages.length < this.#pages.length) {
      this.#pages = pages;
      this.#pageKeys = createPage(
        "",
        pages.map(({ key }) => key),
      );
    }
    return [...changed].map(pageChange);
  }

  #addPage(page: Page): void {
    this.#pages.push(page);
    this.#size += page.blocks.length;
    this.#pageKeys.blocks.push(page.key);
    this.#pageKeys.prefixes.push(stringPrefix(page.key));
  }

  #findPage(key: Uint8Array): Page | undefined {
    return this.#pages[countUpTo(this.#pageKeys, key, bytesPrefix(key)) - 1];
  }
}

function createPage(key: string, blocks: string[]): Page {
  const prefixes: number[] = [];
  for (const block of blocks) prefixes.push(stringPrefix(block));
  return { key, blocks, prefixes };
}

/** Returns the first eight bytes as a number, which for a revision is its main revision. Rounding preserves order. */
function bytesPrefix(key: Uint8Array): number {
  let prefix = 0;
  for (let i = 0; i < PREFIX_BYTES; i++) prefix = prefix * 256 + (i < key.length ? key[i]! : 0);
  return prefix;
}

function stringPrefix(key: string): number {
  let prefix = 0;
  for (let i = 0; i < PREFIX_BYTES; i++) prefix = prefix * 256 + (key.charCodeAt(i) || 0);
  return prefix;
}

/** Returns how many of the keys are at most `key`, whose prefix is `prefix`. */
function countUpTo({ blocks, prefixes }: Page, key: Uint8Array | string, prefix: number): number {
  let low = 0;
  let high = prefixes.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const other = prefixes[middle]!;
    if (other < prefix || (other === prefix && !isAbove(blocks[middle]!, key))) low = middle + 1;
    else high = middle;
  }
  return low;
}

function isAbove(block: string, key: Uint8Array | string): boolean {
  if (typeof key === "string") return block > key;
  const common = Math.min(block.length, key.length);
  for (let i = 0; i < common; i++) {
    const difference = block.charCodeAt(i) - key[i]!;
    if (difference !== 0) return difference > 0;
  }
  return block.length > key.length;
}

/** Returns the number of blocks removed. */
function removeAt({ blocks, prefixes }: Page, positions: readonly number[]): number {
  const { length } = blocks;
  for (const position of positions) prefixes[position] = -1;
  let kept = 0;
  for (let i = 0; i < length; i++) {
    if (prefixes[i]! < 0) continue;
    blocks[kept] = blocks[i]!;
    prefixes[kept++] = prefixes[i]!;
  }
  blocks.length = kept;
  prefixes.length = kept;
  return length - kept;
}

function pageChange({ key, blocks }: Page): PageChange {
  if (blocks.length === 0) return [keyToBytes(key), undefined];
  // The separators leave room for the lengths.
  const page = keyToBytes(` ${blocks.join(" ")}`);
  let offset = 0;
  for (const { length } of blocks) {
    page[offset] = length;
    offset += 1 + length;
  }
  return [keyToBytes(key), page];
}
