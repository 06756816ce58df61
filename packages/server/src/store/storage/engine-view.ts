/** Reads data written by a backend, verifying each value's checksum, and provides views of a single checkpoint. */
import { assert } from "../../base/lib/assert.ts";
import type {
  AppliedState,
  BucketIterator,
  BucketRange,
  FrozenView,
  RecordScanner,
} from "./backend.ts";
import { engineKey, iterateBucket, scanRecords } from "./bucket-iterator.ts";
import { type Bucket, buckets } from "./buckets.ts";
import { unsealValue } from "./checked-value.ts";
import type { EngineReader, EngineSnapshot, KeyBounds } from "./engine.ts";
import { appliedKey, decodeApplied, type AppliedRecord } from "./write-behind/applied-record.ts";
import type { ScanMemory } from "./scan-memory.ts";

/** Reads a value and verifies its checksum. Throws `CorruptionError`. */
export function getChecked(
  engine: EngineReader,
  bucket: Bucket,
  key: Uint8Array,
  snapshot?: EngineSnapshot,
): Uint8Array | undefined {
  const stored = engineKey(bucket, key);
  const sealed = engine.get(stored, snapshot);
  return sealed === undefined ? undefined : unsealValue(stored, sealed);
}

/** Loads the last durable checkpoint, or undefined in a new store. Throws `CorruptionError`. */
export function loadAppliedRecord(
  engine: EngineReader,
  snapshot?: EngineSnapshot,
): AppliedRecord | undefined {
  const stored = getChecked(engine, buckets.backend, appliedKey, snapshot);
  return stored === undefined ? undefined : decodeApplied(stored);
}

/**
 * A view of the engine at its last durable checkpoint, which must exist. Batches are atomic and include their
 * applied state, so a view is consistent no matter when it is taken.
 */
export class EngineView implements FrozenView {
  readonly #engine: EngineReader;
  readonly #snapshot: EngineSnapshot;

  constructor(engine: EngineReader) {
    this.#engine = engine;
    this.#snapshot = engine.snapshot();
  }

  get applied(): AppliedState {
    const stored = loadAppliedRecord(this.#engine, this.#snapshot);
    assert(stored !== undefined, "a view of a store without a checkpoint");
    return stored.applied;
  }

  get(bucket: Bucket, key: Uint8Array): Uint8Array | undefined {
    assert(bucket !== buckets.keyValue, "the records of a view can only be scanned");
    return getChecked(this.#engine, bucket, key, this.#snapshot);
  }

  iterate(bucket: Bucket, range: BucketRange = {}): BucketIterator {
    return iterateBucket(this.#engine, bucket, range, this.#snapshot);
  }

  scanRecords(blocks: KeyBounds = {}, memory?: ScanMemory): RecordScanner {
    return scanRecords(this.#engine, blocks, this.#snapshot, memory);
  }

  close(): Promise<void> {
    return this.#snapshot.close();
  }
}
