/** Opens and closes RocksDB databases, with the options that Kvorum uses. */
import { CREATE_NEW, withFile, writeFully } from "../../../base/env/file-io.ts";
import type { FileSystem } from "../../../base/env/file-system.ts";
import { toError } from "../../../base/lib/error-code.ts";
import { type Binding, loadBinding, type RocksDatabase, type RocksStore } from "./binding.ts";

const MIB = 1024 * 1024;
/** The binding copies each key into a buffer of this size. */
const KEY_BUFFER_BYTES = 4096;
const WARN_LEVEL = 2;

const OPTIONS = {
  encoding: "binary",
  keyEncoding: "binary",
  // `blob-check.ts` relies on this, and Kvorum's pages are already packed.
  compression: "none",
  // This is the layout of existing stores. Without it, a compaction would copy their values into the tables.
  minBlobSize: 2048,
  // There is only one writer. An optimistic transaction could still be refused, if a flush precedes its commit.
  pessimistic: true,
  // Flushed memtables are retained only to detect conflicts. 0 would select the default of 256 MiB.
  maxWriteBufferSizeToMaintain: 1,
  // The engine holds no record blocks, and each log preallocates this much disk space.
  writeBufferSize: 8 * MIB,
  maxWriteBufferNumber: 4,
  // Point lookups are rare, and nearly all of them find their key.
  bloomFilterBitsPerKey: 0,
  infoLogLevel: WARN_LEVEL,
  maxLogFileSize: MIB / 4,
};

const EMPTY_OPTIONS_FILE = `[Version]
rocksdb_version=11.0.0
options_file_version=1.1
[DBOptions]
[CFOptions "default"]
`;

/**
 * Replaces the options files of a closed database. The binding refuses to open one without a valid file, although
 * `OPTIONS` overrides all that it reads there. The file has no checksum, and a crash during creation leaves none.
 */
export async function resetOptionsFile(fs: FileSystem, directory: string): Promise<void> {
  for (const name of await fs.readdir(directory)) {
    if (name.startsWith("OPTIONS-")) await fs.remove(`${directory}/${name}`);
  }
  const path = `${directory}/OPTIONS-000001`;
  await withFile(fs, path, CREATE_NEW, (file) =>
    writeFully(file, Buffer.from(EMPTY_OPTIONS_FILE), 0),
  );
}

/** Blocks the event loop while RocksDB replays its log. Threads that open the same directory share the database. */
export function openDatabase(directory: string): RocksDatabase {
  const binding = loadBinding();
  // Flushing at exit would write after a failed sync, close the database under a snapshot thread, and change the exit
  // code if it fails. The log has all data anyway.
  binding.RocksDatabase.config({ shutdownOnExit: false });
  const failure = unclosed.get(directory)?.error;
  if (failure !== undefined) throw failure;
  return new binding.RocksDatabase(createStore(binding, directory)).open();
}

function createStore({ Store }: Binding, directory: string): RocksStore {
  /** User and role names are engine keys, and may be longer than the key buffer. */
  class LongKeyStore extends Store {
    override encodeKey(key: Buffer): Buffer {
      if (key.length <= KEY_BUFFER_BYTES) return super.encodeKey(key);
      return Object.assign(Buffer.from(key), { start: 0, end: key.length });
    }
  }
  return new LongKeyStore(directory, OPTIONS);
}

/** The binding keeps a database open if it cannot flush it, as on a full disk. These are keyed by directory. */
const unclosed = new Map<string, { readonly db: RocksDatabase; readonly error: Error }>();

/** Never throws: every write is durable in the log, so a failed flush loses nothing. */
export function closeDatabase(db: RocksDatabase, directory: string): void {
  try {
    db.close();
  } catch (thrown) {
    // The rest of the message tells a programmer which function to call.
    const error = new Error(toError(thrown).message.replace(/\. Call shutdown.*/, ""));
    unclosed.set(directory, { db, error });
  }
}

/** Deletes the directory if its database could not be closed, which releases its files and its name. */
export function discardDatabase(directory: string): void {
  const db = unclosed.get(directory)?.db;
  unclosed.delete(directory);
  db?.destroy();
}
