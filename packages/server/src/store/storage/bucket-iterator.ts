import { assert, fail } from "../../base/lib/assert.ts";
import type { EntrySlice } from "../../base/lib/entry-slice.ts";
import type { BucketIterator, BucketRange, BucketSpan, RecordScanner } from "./backend.ts";
import { BlockReader } from "./blocks/record-block.ts";
import { type Bucket, buckets } from "./buckets.ts";
import { isSealed, unsealValue } from "./checked-value.ts";
import type {
  EngineReader,
  EngineEntry,
  EngineIterator,
  EngineSnapshot,
  KeyBounds,
} from "./engine.ts";
import type { ScanMemory } from "./scan-memory.ts";

/** Prefixes a key with its bucket. */
export function engineKey(bucket: number, key: Uint8Array): Uint8Array {
  const result = Buffer.allocUnsafe(key.length + 1);
  result[0] = bucket;
  result.set(key, 1);
  return result;
}

/** Returns the engine key range of a span. */
export function engineRange({ bucket, gte, lt }: BucketSpan): KeyBounds {
  return {
    gte: gte === undefined ? Uint8Array.of(bucket) : engineKey(bucket, gte),
    lt: lt === undefined ? Uint8Array.of(bucket + 1) : engineKey(bucket, lt),
  };
}

/** Iterates over a bucket in the engine, stripping key prefixes and verifying checksums. */
class EngineBucketIterator implements BucketIterator {
  readonly #inner: EngineIterator;
  readonly #range: BucketRange;

  constructor(inner: EngineIterator, range: BucketRange) {
    this.#inner = inner;
    this.#range = range;
  }

  async next(maxItems: number): Promise<readonly EngineEntry[]> {
    const entries = await this.#inner.next(maxItems);
    return entries.map(([key, value]) => [key.subarray(1), this.#decodeValue(key, value)]);
  }

  #decodeValue(key: Uint8Array, stored: Uint8Array): Uint8Array {
    const { keysOnly, corruptAsEmpty } = this.#range;
    if (keysOnly === true) return stored;
    return corruptAsEmpty === true && !isSealed(key, stored)
      ? new Uint8Array(0)
      : unsealValue(key, stored);
  }

  close(): Promise<void> {
    return this.#inner.close();
  }
}

/** Adapts the key-value bucket to the ordinary iterator interface. */
class RecordIterator implements BucketIterator {
  readonly #scanner: RecordScanner;
  readonly #below: Uint8Array | undefined;

  constructor(scanner: RecordScanner, below: Uint8Array | undefined) {
    this.#scanner = scanner;
    this.#below = below;
  }

  async next(maxItems: number): Promise<readonly EngineEntry[]> {
    const entries: EngineEntry[] = [];
    do {
      for (let record = this.#scanner.take(); record !== undefined; record = this.#scanner.take()) {
        const { key, value } = record;
        // The last block may extend beyond the bound.
        if (this.#below !== undefined && Buffer.compare(key, this.#below) >= 0) return entries;
        entries.push([key, value]);
        if (entries.length === maxItems) return entries;
      }
    } while (entries.length === 0 && (await this.#scanner.read()));
    return entries;
  }

  close(): Promise<void> {
    return this.#scanner.close();
  }
}

export function iterateBucket(
  engine: EngineReader,
  bucket: Bucket,
  range: BucketRange,
  snapshot?: EngineSnapshot,
): BucketIterator {
  if (bucket === buckets.keyValue) {
    assert(hasOnlyUpperBound(range), "record iteration supports only an upper bound");
    return new RecordIterator(scanRecords(engine, range, snapshot), range.lt);
  }
  const inner = engine.iterate({
    ...engineRange({ ...range, bucket }),
    reverse: range.reverse === true,
    keysOnly: range.keysOnly === true,
    ...(snapshot === undefined ? {} : { snapshot }),
  });
  return new EngineBucketIterator(inner, range);
}

/** Scans the blocks whose keys are in `blocks`. */
export function scanRecords(
  engine: EngineReader,
  blocks: KeyBounds,
  snapshot?: EngineSnapshot,
  memory?: ScanMemory,
): RecordScanner {
  const inner = engine.iterate({
    ...engineRange({ ...blocks, bucket: buckets.keyValue }),
    // The blocks contain the keys of their records.
    valuesOnly: true,
    memory,
    ...(snapshot === undefined ? {} : { snapshot }),
  });
  return new EngineRecordScanner(inner);
}

function hasOnlyUpperBound({ gte, reverse, keysOnly }: BucketRange): boolean {
  return gte === undefined && reverse !== true && keysOnly !== true;
}

export function failPending(pendingBytes: number): never {
  return fail(`a bucket is iterated while ${pendingBytes} bytes are pending`);
}

/** Maximum blocks per read. The engine returns fewer if they are large. */
const BLOCKS_PER_READ = 256;

/** Scans the key-value bucket, prefetching the next blocks while the current ones are decoded. */
class EngineRecordScanner implements RecordScanner {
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
