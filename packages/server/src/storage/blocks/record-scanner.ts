import type { EntrySlice } from "../../lib/entry-slice.ts";
import type { RecordScanner } from "../backend.ts";
import type { EngineEntry, EngineIterator } from "../engine.ts";
import { BlockReader } from "./record-block.ts";

/** Maximum blocks per read. The engine returns fewer if they are large. */
const BLOCKS_PER_READ = 256;

/** Scans the key-value bucket, prefetching the next blocks while the current ones are decoded. */
export class EngineRecordScanner implements RecordScanner {
  /** Returns blocks without their keys. */
  readonly #inner: EngineIterator;
  #blocks: readonly EngineEntry[] = [];
  #hasCorrupt = false;
  #nextBlockIndex = 0;
  #records = new BlockReader(new Uint8Array(0));
  #prefetch: Promise<readonly EngineEntry[]> | undefined = undefined;

  constructor(inner: EngineIterator) {
    this.#inner = inner;
  }

  get hasCorrupt(): boolean {
    return this.#hasCorrupt || this.#records.hasCorrupt;
  }

  async read(): Promise<boolean> {
    this.#blocks = await (this.#prefetch ?? this.#inner.next(BLOCKS_PER_READ));
    this.#nextBlockIndex = 0;
    this.#prefetch = undefined;
    if (this.#blocks.length === 0) return false;
    this.#prefetch = this.#inner.next(BLOCKS_PER_READ);
    // Any error is reported by the next call, if there is one.
    this.#prefetch.catch(() => undefined);
    return true;
  }

  take(): EntrySlice | undefined {
    for (;;) {
      const record = this.#records.next();
      const block = this.#blocks[this.#nextBlockIndex];
      if (record !== undefined || block === undefined) return record;
      this.#nextBlockIndex++;
      this.#hasCorrupt = this.hasCorrupt;
      this.#records = new BlockReader(block[1]);
    }
  }

  async close(): Promise<void> {
    await this.#prefetch?.catch(() => undefined);
    await this.#inner.close();
  }
}
