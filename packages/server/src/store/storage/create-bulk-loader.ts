import { assert } from "../../base/lib/assert.ts";
import { copyBytes } from "../../base/lib/bytes.ts";
import {
  type Engine,
  type EngineBatch,
  type EngineBulkLoader,
  type Engines,
  ListBatch,
} from "./engine.ts";

/** An engine syncs every batch, so the loader combines them up to this size. */
const BATCH_BYTES = 8 * 1024 * 1024;

/** Returns a loader that creates an engine's files in an existing, empty directory. */
export function createBulkLoader(engines: Engines, directory: string): EngineBulkLoader {
  return engines.createLoader?.(directory) ?? new WriteThroughLoader(engines, directory);
}

/** Opens the engine and writes to it, for engines that must create their own files. */
class WriteThroughLoader implements EngineBulkLoader {
  readonly #engines: Engines;
  readonly #directory: string;
  #opening: Promise<Engine> | undefined;
  #isFinished = false;
  /** The loader fills one batch while the engine writes the other. */
  #filling = new CopiedBatch();
  #submitted = new CopiedBatch();
  #writing: Promise<void> = Promise.resolve();

  constructor(engines: Engines, directory: string) {
    this.#engines = engines;
    this.#directory = directory;
  }

  async write(batch: EngineBatch): Promise<void> {
    for (let pos = 0; pos < batch.size; pos++) {
      const value = batch.valueAt(pos);
      assert(value !== undefined, "a bulk load cannot contain deletes");
      if (this.#filling.bytes + value.length > BATCH_BYTES) await this.#submit();
      this.#filling.put(batch.keyAt(pos), value);
    }
  }

  async finish(): Promise<void> {
    await this.#submit();
    await this.#writing;
    await (await this.#open()).close();
    this.#isFinished = true;
  }

  async close(): Promise<void> {
    if (this.#isFinished) return;
    await this.#writing.catch(() => undefined);
    // A failure to open has already been reported by the call that needed the engine.
    await (await this.#opening?.catch(() => undefined))?.close();
    this.#engines.discard?.(this.#directory);
  }

  /** Starts to write the filled batch. Rejects if the previous write has failed. */
  async #submit(): Promise<void> {
    const engine = await this.#open();
    await this.#writing;
    [this.#submitted, this.#filling] = [this.#filling, this.#submitted];
    this.#writing = engine.write(this.#submitted.take());
    // The next call reports the error.
    this.#writing.catch(() => undefined);
  }

  #open(): Promise<Engine> {
    return (this.#opening ??= this.#engines.open(this.#directory));
  }
}

/** Collects copies of entries in a reused buffer. */
class CopiedBatch {
  bytes = 0;
  readonly #memory = Buffer.allocUnsafeSlow(BATCH_BYTES);
  #batch = new ListBatch();

  put(key: Uint8Array, value: Uint8Array): void {
    const end = this.bytes + value.length;
    const copy =
      end > BATCH_BYTES ? Buffer.allocUnsafe(value.length) : this.#memory.subarray(this.bytes, end);
    copy.set(value);
    this.#batch.put(copyBytes(key), copy);
    this.bytes = end;
  }

  /** The result is valid until the next `put`. */
  take(): EngineBatch {
    const batch = this.#batch;
    this.#batch = new ListBatch();
    this.bytes = 0;
    return batch;
  }
}
