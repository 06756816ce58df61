/**
 * The engine for simulations and tests. It keeps the whole map in memory and journals its batches to the
 * given file system, which models durability, latency, crashes and sizes. A batch becomes visible once it is
 * durable. The map is copy-on-write while a snapshot references it.
 */
import { readFile, readFully, writeFully } from "../../../base/env/file-io.ts";
import type { File, FileSystem } from "../../../base/env/file-system.ts";
import { lowerBound } from "../../../base/lib/b-plus-tree.ts";
import { bytesToKey, getUint32, keyToBytes, putUint32 } from "../../../base/lib/bytes.ts";
import { crc32c } from "../../../base/lib/crc32c.ts";
import { toError } from "../../../base/lib/error-code.ts";
import {
  type Engine,
  type EngineBatch,
  type EngineCloneOpener,
  type EngineEntry,
  EngineError,
  type EngineIterator,
  type EngineOpener,
  type Engines,
  type EngineSnapshot,
  type IterateOptions,
  type KeyBounds,
  ListBatch,
} from "../engine.ts";

/**
 * The journal of the in-memory engine, with one record per batch: `CRC-32C (u32), length (u32), operations`. An
 * operation is `key length (u32), key, tag (u32), value`. The tag is 0 for a deletion, otherwise the value length plus
 * 1. Records are sector-aligned, so that durable bytes are never rewritten.
 */

const HEADER_BYTES = 8;
const SECTOR_BYTES = 512;

function alignToSector(offset: number): number {
  return Math.ceil(offset / SECTOR_BYTES) * SECTOR_BYTES;
}

function encodeJournalBatch(batch: EngineBatch): Uint8Array {
  let size = HEADER_BYTES;
  for (let pos = 0; pos < batch.size; pos++) {
    size += 8 + batch.keyAt(pos).length + (batch.valueAt(pos)?.length ?? 0);
  }
  const bytes = new Uint8Array(alignToSector(size));
  let end = HEADER_BYTES;
  for (let pos = 0; pos < batch.size; pos++) {
    const key = batch.keyAt(pos);
    const value = batch.valueAt(pos);
    putUint32(bytes, end, key.length);
    bytes.set(key, end + 4);
    end += 4 + key.length;
    putUint32(bytes, end, value === undefined ? 0 : value.length + 1);
    bytes.set(value ?? new Uint8Array(0), end + 4);
    end += 4 + (value?.length ?? 0);
  }
  putUint32(bytes, 4, size - HEADER_BYTES);
  putUint32(bytes, 0, crc32c(bytes, 0, 4, size));
  return bytes;
}

/** Returns the complete batches at the start of `bytes` and their end offset. A torn batch may follow. */
function decodeJournal(bytes: Uint8Array): { batches: EngineBatch[]; end: number } {
  const batches: EngineBatch[] = [];
  let pos = 0;
  while (pos + HEADER_BYTES <= bytes.length) {
    const end = pos + HEADER_BYTES + getUint32(bytes, pos + 4);
    if (end > bytes.length || crc32c(bytes, 0, pos + 4, end) !== getUint32(bytes, pos)) break;
    batches.push(decodeBatch(bytes, pos + HEADER_BYTES, end));
    pos = alignToSector(end);
  }
  return { batches, end: pos };
}

function decodeBatch(bytes: Uint8Array, start: number, end: number): EngineBatch {
  const batch = new ListBatch();
  for (let pos = start; pos < end;) {
    const keyEnd = pos + 4 + getUint32(bytes, pos);
    const key = bytes.slice(pos + 4, keyEnd);
    const length = getUint32(bytes, keyEnd);
    pos = keyEnd + 4 + Math.max(0, length - 1);
    if (length === 0) {
      batch.delete(key);
    } else {
      batch.put(key, bytes.slice(keyEnd + 4, pos));
    }
  }
  return batch;
}

const JOURNAL = "journal";

/** One version of the map. It is immutable once a snapshot or an iterator references it. */
class MemoryState implements EngineSnapshot {
  readonly map: Map<string, Uint8Array>;
  /** True if a snapshot or an iterator references this state. */
  isShared = false;
  #sortedKeys: string[] | undefined;

  constructor(map: Map<string, Uint8Array>) {
    this.map = map;
  }

  get sortedKeys(): readonly string[] {
    this.#sortedKeys ??= [...this.map.keys()].sort();
    return this.#sortedKeys;
  }

  /** Returns the state after applying `batch`. Modifies the map in place unless it is shared. */
  apply(batch: EngineBatch): MemoryState {
    const next = new MemoryState(this.isShared ? new Map(this.map) : this.map);
    for (let index = 0; index < batch.size; index++) {
      const key = bytesToKey(batch.keyAt(index));
      const value = batch.valueAt(index);
      if (value === undefined) {
        next.map.delete(key);
      } else {
        next.map.set(key, Uint8Array.from(value));
      }
    }
    return next;
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}

class MemoryIterator implements EngineIterator {
  readonly #state: MemoryState;
  readonly #keysOnly: boolean;
  readonly #valuesOnly: boolean;
  readonly #step: number;
  #index: number;
  #remaining: number;

  constructor(state: MemoryState, options: IterateOptions) {
    this.#state = state;
    this.#keysOnly = options.keysOnly === true;
    this.#valuesOnly = options.valuesOnly === true;
    const start =
      options.gte === undefined ? 0 : lowerBound(state.sortedKeys, bytesToKey(options.gte));
    const end =
      options.lt === undefined
        ? state.sortedKeys.length
        : lowerBound(state.sortedKeys, bytesToKey(options.lt));
    this.#remaining = Math.max(0, end - start);
    this.#step = options.reverse === true ? -1 : 1;
    this.#index = options.reverse === true ? end - 1 : start;
  }

  async next(maxItems: number): Promise<readonly EngineEntry[]> {
    await Promise.resolve();
    const entries: EngineEntry[] = [];
    for (; entries.length < maxItems && this.#remaining > 0; this.#remaining -= 1) {
      const key = this.#state.sortedKeys[this.#index]!;
      this.#index += this.#step;
      const value = this.#keysOnly ? new Uint8Array(0) : Buffer.from(this.#state.map.get(key)!);
      entries.push([this.#valuesOnly ? new Uint8Array(0) : keyToBytes(key), value]);
    }
    return entries;
  }

  close(): Promise<void> {
    this.#remaining = 0;
    return Promise.resolve();
  }
}

/** The engines of one simulated machine. A new instance, as after a simulated crash, holds no directory locks. */
export class MemoryEngines implements Engines {
  readonly name = "memory";
  readonly #fs: FileSystem;
  readonly #open = new Set<string>();

  constructor(fs: FileSystem) {
    this.#fs = fs;
  }

  readonly open: EngineOpener = async (directory) => {
    if (this.#open.has(directory)) {
      const message = `data directory ${directory} is in use by another process`;
      throw new EngineError("engine/locked", message);
    }
    this.#open.add(directory);
    try {
      const release = (): void => {
        this.#open.delete(directory);
      };
      return await openMemoryEngine(this.#fs, directory, release);
    } catch (error) {
      this.#open.delete(directory);
      throw new EngineError("engine/io", toError(error).message, error);
    }
  };

  readonly openClone: EngineCloneOpener = async (from, into) => {
    await copyFiles(this.#fs, from, into);
    return this.open(into);
  };

  readonly openLiveClone: EngineCloneOpener = this.openClone;
}

/** Copies an engine's files. Opening the copy syncs their directory entries. */
async function copyFiles(fs: FileSystem, from: string, into: string): Promise<void> {
  for (const name of await fs.readdir(from)) {
    if (name.endsWith(".tmp")) continue;
    const bytes = await readFile(fs, `${from}/${name}`);
    const file = await fs.open(`${into}/${name}`, { access: "read-write", create: "exclusive" });
    if (bytes.length > 0) await writeFully(file, bytes, 0);
    await file.sync();
    await file.close();
  }
}

async function openMemoryEngine(
  fs: FileSystem,
  directory: string,
  release: () => void,
): Promise<Engine> {
  const path = `${directory}/${JOURNAL}`;
  const file = await fs.open(path, { access: "read-write", create: "if-missing", dataSync: true });
  await fs.syncDirectory(directory);
  const bytes = new Uint8Array((await file.stat()).size);
  await readFully(file, bytes, 0);
  const journal = decodeJournal(bytes);
  if (journal.end < bytes.length) await file.truncate(journal.end);
  // Rewrite the journal, as LevelDB does: after a failed write, the page cache may hold data that is not on disk.
  await writeFully(file, bytes.subarray(0, journal.end), 0);
  await file.sync();
  let state = new MemoryState(new Map());
  for (const batch of journal.batches) {
    state = state.apply(batch);
  }
  return new MemoryEngine(file, state, journal.end, release);
}

class MemoryEngine implements Engine {
  readonly #file: File;
  readonly #release: () => void;
  #state: MemoryState;
  #end: number;
  #writes: Promise<void> = Promise.resolve();
  #failure: EngineError | undefined;
  #closed = false;

  constructor(file: File, state: MemoryState, end: number, release: () => void) {
    this.#file = file;
    this.#state = state;
    this.#end = end;
    this.#release = release;
  }

  get(key: Uint8Array, snapshot?: EngineSnapshot): Uint8Array | undefined {
    const value = this.#stateFor(snapshot).map.get(bytesToKey(key));
    return value === undefined ? undefined : Buffer.from(value);
  }

  async getMany(
    keys: readonly Uint8Array[],
    snapshot?: EngineSnapshot,
  ): Promise<(Uint8Array | undefined)[]> {
    const values = keys.map((key) => this.get(key, snapshot));
    await Promise.resolve();
    return values;
  }

  write(batch: EngineBatch): Promise<void> {
    const write = this.#writes.then(() => this.#write(batch));
    // The caller handles a failure; the next write sees it in `#failure`.
    this.#writes = write.catch(() => undefined);
    return write;
  }

  snapshot(): EngineSnapshot {
    const state = this.#stateFor(undefined);
    state.isShared = true;
    return state;
  }

  iterate(options: IterateOptions = {}): EngineIterator {
    const state = this.#stateFor(options.snapshot);
    state.isShared = true;
    return new MemoryIterator(state, options);
  }

  async flush(): Promise<void> {
    await this.#writes;
  }

  async compact(): Promise<void> {
    await this.#writes;
  }

  async sizeBytes(): Promise<number> {
    await this.#writes;
    return this.#end;
  }

  async rangeBytes(range: KeyBounds): Promise<number> {
    const entries = await this.iterate(range).next(Infinity);
    return entries.reduce((sum, [key, value]) => sum + key.length + value.length, 0);
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    await this.#writes;
    await this.#file.close();
    this.#release();
  }

  async #write(batch: EngineBatch): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#closed) throw new EngineError("engine/closed", "the engine is closed");
    const bytes = encodeJournalBatch(batch);
    try {
      await writeFully(this.#file, bytes, this.#end);
    } catch (error) {
      this.#failure = new EngineError("engine/io", toError(error).message, error);
      throw this.#failure;
    }
    this.#end += bytes.length;
    this.#state = this.#state.apply(batch);
  }

  #stateFor(snapshot: EngineSnapshot | undefined): MemoryState {
    if (this.#closed) throw new EngineError("engine/closed", "the engine is closed");
    return snapshot instanceof MemoryState ? snapshot : this.#state;
  }
}
