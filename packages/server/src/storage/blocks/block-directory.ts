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
import { partitionPoint } from "../../lib/partition-point.ts";

/** Pages are merged up to this many blocks. */
const PAGE_BLOCKS_MAX = 400;

interface Page {
  readonly key: string;
  /** Sorted. */
  readonly blocks: string[];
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
  /** The result of the last lookup. Deletes proceed in key order, so they usually hit the same block again. */
  #lastFound = { blocks: [] as readonly string[], at: -1 };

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
    this.#pages.push({ key: bytesToKey(key), blocks });
  }

  /** Appends a block with a key above all others, to a new page or to the last one. */
  add(key: Uint8Array, startsPage: boolean): void {
    const block = bytesToKey(key);
    if (startsPage) {
      this.#pages.push({ key: block, blocks: [block] });
    } else {
      this.#pages.at(-1)!.blocks.push(block);
    }
  }

  /** The highest block key; empty if there is none. */
  get last(): string {
    return this.#pages.at(-1)?.blocks.at(-1) ?? "";
  }

  /** Returns the key of the only block that can contain `key`, if any. */
  findBlock(key: Uint8Array): string | undefined {
    return this.findBlockByString(bytesToKey(key));
  }

  /** Like `findBlock`, for a latin1 string key. */
  findBlockByString(target: string): string | undefined {
    const last = this.#lastFound;
    const block = last.blocks[last.at];
    const next = last.blocks[last.at + 1];
    if (block !== undefined && next !== undefined && block <= target && target < next) return block;
    const blocks = this.#findPage(target)?.blocks ?? [];
    const pos = partitionPoint(blocks.length, (index) => blocks[index]! <= target) - 1;
    this.#lastFound = { blocks, at: pos };
    return blocks[pos];
  }

  /** Removes blocks. A page that shrinks is merged into its predecessor if it fits. */
  remove(removed: ReadonlySet<string>): PageChange[] {
    const shrunk = new Set([...removed].map((block) => this.#findPage(block)));
    const changes: PageChange[] = [];
    const pages: Page[] = [];
    for (const page of this.#pages) {
      if (!shrunk.has(page)) {
        pages.push(page);
        continue;
      }
      const blocks = page.blocks.filter((block) => !removed.has(block));
      const previous = pages.at(-1);
      if (previous !== undefined && previous.blocks.length + blocks.length <= PAGE_BLOCKS_MAX) {
        previous.blocks.push(...blocks);
        changes.push(pageChange(page.key, []), pageChange(previous.key, previous.blocks));
      } else {
        pages.push({ key: page.key, blocks });
        changes.push(pageChange(page.key, blocks));
      }
    }
    this.#pages = pages.filter(({ blocks }) => blocks.length > 0);
    this.#lastFound = { blocks: [], at: -1 };
    return changes;
  }

  #findPage(key: string): Page | undefined {
    const pages = this.#pages;
    return pages[partitionPoint(pages.length, (pos) => pages[pos]!.key <= key) - 1];
  }
}

function pageChange(key: string, blocks: readonly string[]): PageChange {
  const entries = blocks.map((block) => directoryEntry(keyToBytes(block)));
  return [keyToBytes(key), entries.length === 0 ? undefined : Buffer.concat(entries)];
}
