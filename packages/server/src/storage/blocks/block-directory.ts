/**
 * The keys of all record blocks in the engine. They are held in memory and persisted as pages in the
 * `keyValueBlocks` bucket, so that startup does not have to scan the blocks:
 *
 *     page     u8 key bytes · key …              stored under the first block's key, or a lower one
 *
 * A page is written together with its blocks and rewritten when some of them are removed.
 */
import { asBuffer, bytesToKey, keyToBytes } from "../../lib/bytes.ts";
import { CorruptionError } from "../../lib/corruption-error.ts";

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
    const page = asBuffer(bytes);
    const blocks: string[] = [];
    for (let pos = 0; pos < bytes.length; ) {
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
  findBlocks(first: Uint8Array, last: Uint8Array): string[] {
    const [low, high] = [bytesPrefix(first), bytesPrefix(last)];
    const select = <T>(items: T[], keys: Page): T[] =>
      items.slice(Math.max(0, countUpTo(keys, first, low) - 1), countUpTo(keys, last, high));
    const pages = select(this.#pages, this.#pageKeys);
    return ([] as string[]).concat(...pages.map((page) => select(page.blocks, page)));
  }

  /** Removes blocks. A page that shrinks is merged into its predecessor if it fits. */
  remove(removed: ReadonlySet<string>): PageChange[] {
    const shrunk = new Set([...removed].map((block) => this.#findPage(keyToBytes(block))));
    const changes: PageChange[] = [];
    const pages: Page[] = [];
    for (const page of this.#pages) {
      if (!shrunk.has(page)) {
        pages.push(page);
        continue;
      }
      const blocks = page.blocks.filter((block) => !removed.has(block));
      this.#size -= page.blocks.length - blocks.length;
      const previous = pages.at(-1);
      if (previous !== undefined && previous.blocks.length + blocks.length <= PAGE_BLOCKS_MAX) {
        previous.blocks.push(...blocks);
        previous.prefixes.push(...blocks.map(stringPrefix));
        changes.push(pageChange(page.key, []), pageChange(previous.key, previous.blocks));
      } else {
        pages.push(createPage(page.key, blocks));
        changes.push(pageChange(page.key, blocks));
      }
    }
    this.#pages = pages.filter(({ blocks }) => blocks.length > 0);
    this.#pageKeys = createPage(
      "",
      this.#pages.map(({ key }) => key),
    );
    return changes;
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
function countUpTo({ blocks, prefixes }: Page, key: Uint8Array, prefix: number): number {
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

function isAbove(block: string, key: Uint8Array): boolean {
  const common = Math.min(block.length, key.length);
  for (let i = 0; i < common; i++) {
    const difference = block.charCodeAt(i) - key[i]!;
    if (difference !== 0) return difference > 0;
  }
  return block.length > key.length;
}

function pageChange(key: string, blocks: readonly string[]): PageChange {
  const entries = blocks.map((block) => directoryEntry(keyToBytes(block)));
  return [keyToBytes(key), entries.length === 0 ? undefined : Buffer.concat(entries)];
}
