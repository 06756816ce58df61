/**
 * Bulk-loads a new LevelDB database by writing its tables and manifest directly from sorted entries. LevelDB
 * itself would write each entry to its log, to a memtable, and to one or two tables on disk.
 */
import { CREATE_NEW, replaceFile, withFile, writeChunks } from "../../../base/env/file-io.ts";
import type { FileSystem } from "../../../base/env/file-system.ts";
import { assert } from "../../../base/lib/assert.ts";
import { SlabPool } from "../../../base/lib/slab-pool.ts";
import type { EngineBatch, EngineBulkLoader } from "../engine.ts";
import { encodeManifest, type TableFile } from "./manifest.ts";
import { TableBuilder } from "./table-builder.ts";

/** A larger entry gets its own table. */
const TABLE_BYTES = 2 * 1024 * 1024;
/** Maximum concurrent table writes. It leaves one libuv pool thread free for reading the input. */
const WRITES_MAX = 3;

const MANIFEST = "MANIFEST-000001";

interface OpenTable {
  readonly memory: Buffer;
  readonly table: TableBuilder;
}

export class LevelBulkLoader implements EngineBulkLoader {
  readonly #fs: FileSystem;
  readonly #directory: string;
  readonly #pool = new SlabPool(TABLE_BYTES, WRITES_MAX + 1);
  /** The table being built for each bucket, which is the first byte of a key. */
  readonly #open = new Map<number, OpenTable>();
  readonly #written: TableFile[] = [];
  readonly #writes: Promise<void>[] = [];
  /** The last file number used. The manifest is number 1. */
  #lastNumber = 1;

  /** The directory must exist and be empty. */
  constructor(fs: FileSystem, directory: string) {
    this.#fs = fs;
    this.#directory = directory;
  }

  async write(batch: EngineBatch): Promise<void> {
    for (let pos = 0; pos < batch.size; pos++) {
      const key = batch.keyAt(pos);
      const value = batch.valueAt(pos);
      assert(value !== undefined, "a bulk load cannot contain deletes");
      if (this.#open.get(key[0]!)?.table.tryAdd(key, value) !== true) {
        await this.#addToNewTable(key, value);
      }
    }
  }

  async finish(): Promise<void> {
    for (const open of this.#open.values()) {
      await this.#startWrite(open);
    }
    this.#open.clear();
    await Promise.all(this.#writes);
    const manifest = encodeManifest(this.#written, this.#lastNumber + 1);
    await this.#writeFile(MANIFEST, [manifest]);
    // Until this file exists, LevelDB treats the directory as a new database.
    await replaceFile(this.#fs, this.#directory, "CURRENT", Buffer.from(`${MANIFEST}\n`));
  }

  async close(): Promise<void> {
    await Promise.allSettled(this.#writes);
  }

  /** Finishes the full table, if any, and adds the entry to a new one. */
  async #addToNewTable(key: Uint8Array, value: Uint8Array): Promise<void> {
    const full = this.#open.get(key[0]!);
    if (full !== undefined) await this.#startWrite(full);
    const memory = this.#pool.acquire(TableBuilder.maxBytes(key, value));
    const table = new TableBuilder(memory);
    assert(table.tryAdd(key, value), "an entry does not fit in a table sized for it");
    this.#open.set(key[0]!, { memory, table });
  }

  /**
   * Writes a table in the background, first waiting if too many writes are in flight. Rejects if one of those failed.
   */
  async #startWrite({ memory, table }: OpenTable): Promise<void> {
    if (this.#writes.length === WRITES_MAX) await this.#writes.shift();
    const number = ++this.#lastNumber;
    const parts = table.finish();
    // The table's keys are views into larger buffers, which must not be retained until the load ends.
    const [firstKey, lastKey] = [new Uint8Array(table.firstKey), new Uint8Array(table.lastKey)];
    const bytes = parts[0].length + parts[1].length;
    this.#written.push({ number, bytes, firstKey, lastKey });
    const name = `${String(number).padStart(6, "0")}.ldb`;
    const writing = this.#writeFile(name, parts).then(() => this.#pool.release(memory));
    // The error is handled when the write is awaited. Until then it must not count as an unhandled rejection.
    writing.catch(() => undefined);
    this.#writes.push(writing);
  }

  async #writeFile(name: string, parts: readonly Buffer[]): Promise<void> {
    await withFile(this.#fs, `${this.#directory}/${name}`, CREATE_NEW, async (file) => {
      await writeChunks(file, parts);
      await file.sync();
    });
  }
}
