import { compareBytes, EMPTY } from "../../../base/lib/bytes.ts";
import type { EngineEntry, EngineIterator, IterateOptions } from "../engine.ts";
import type { BlobEntry, BlobHandle } from "./blob-index.ts";

/** Bytes of blocks read from blob files per call. */
const READ_AHEAD_BYTES = 256 * 1024;

export interface BlobIteratorParts {
  /** The entries that the underlying engine holds, with their keys. */
  readonly inline: EngineIterator;
  readonly blobs: Iterator<BlobEntry, undefined>;
  readonly read: (handles: (BlobHandle | undefined)[]) => Promise<(Uint8Array | undefined)[]>;
  readonly onClosed: () => Promise<void>;
}

/** Merges the entries of the underlying engine with the blocks in blob files. No key is in both. */
export class BlobIterator implements EngineIterator {
  readonly #parts: BlobIteratorParts;
  readonly #options: IterateOptions;
  #inline: readonly EngineEntry[] = [];
  #position = 0;
  #hasMoreInline = true;
  #blob: BlobEntry | undefined;

  constructor(parts: BlobIteratorParts, options: IterateOptions) {
    this.#parts = parts;
    this.#options = options;
    this.#blob = parts.blobs.next().value;
  }

  async next(maxItems: number): Promise<readonly EngineEntry[]> {
    if (this.#hasMoreInline && this.#position === this.#inline.length) {
      this.#inline = await this.#parts.inline.next(maxItems);
      this.#position = 0;
      this.#hasMoreInline = this.#inline.length > 0;
    }
    const { keysOnly = false, valuesOnly = false } = this.#options;
    const { entries, handles } = this.#take(maxItems);
    const blocks = keysOnly ? [] : await this.#parts.read(handles);
    return entries.map(([key, value], i) => [valuesOnly ? EMPTY : key, blocks[i] ?? value]);
  }

  async close(): Promise<void> {
    await this.#parts.inline.close();
    await this.#parts.onClosed();
  }

  /** Returns the next entries. Those in blob files have an empty value and a handle. */
  #take(maxItems: number): { entries: EngineEntry[]; handles: (BlobHandle | undefined)[] } {
    const entries: EngineEntry[] = [];
    const handles: (BlobHandle | undefined)[] = [];
    for (let bytes = 0; entries.length < maxItems && bytes < READ_AHEAD_BYTES;) {
      const inline = this.#inline[this.#position];
      const blob = this.#blob;
      if (inline !== undefined && (blob === undefined || compareBytes(inline[0], blob.key) < 0)) {
        entries.push(inline);
        handles.push(undefined);
        this.#position += 1;
        continue;
      }
      // An inline entry that has not been read yet may precede the block.
      if (blob === undefined || (inline === undefined && this.#hasMoreInline)) break;
      entries.push([this.#options.valuesOnly === true ? EMPTY : Buffer.from(blob.key), EMPTY]);
      handles.push(blob);
      bytes += blob.length;
      this.#blob = this.#parts.blobs.next().value;
    }
    return { entries, handles };
  }
}
