/**
 * Loads the optional RocksDB binding. The types are declared here, so that Kvorum also builds where the package is not
 * installed.
 */
import { createRequire } from "node:module";
import { arch, platform } from "node:os";
import { errorCode, toError } from "../../../base/lib/error-code.ts";
import { ValueError } from "../../../base/lib/value-error.ts";
import { libcName } from "../../../base/env/libc-name.ts";

const PACKAGE = "@harperfast/rocksdb-js";
/** Must match package.json. */
export const BINDING_VERSION = "2.18.0";
const PLATFORMS = ["linux", "darwin", "win32"];
const ARCHITECTURES = ["x64", "arm64"];

export interface RangeOptions {
  readonly start?: Buffer | undefined;
  readonly end?: Buffer | undefined;
}

export interface ScanOptions extends RangeOptions {
  readonly reverse: boolean;
  readonly exclusiveStart: boolean;
  readonly inclusiveEnd: boolean;
  readonly values: boolean;
  readonly asyncIO: boolean;
}

export interface RocksEntry {
  readonly key: Buffer;
  readonly value?: Buffer;
}

export interface RocksReader {
  getBinarySync(key: Buffer): Buffer | undefined;
  getRange(options: ScanOptions): Iterable<RocksEntry>;
}

export interface RocksTransaction extends RocksReader {
  putSync(key: Buffer, value: Uint8Array): void;
  removeSync(key: Buffer): void;
  commit(): Promise<unknown>;
  abort(): void;
}

export interface RocksStore {
  encodeKey(key: Buffer): Buffer;
}

export interface RocksDatabase extends RocksReader {
  readonly store: RocksStore;
  open(): RocksDatabase;
  syncWal(): Promise<void>;
  flush(options: { readonly allowWriteStall: boolean }): Promise<void>;
  compact(options: RangeOptions & { readonly bottommost?: boolean }): Promise<void>;
  estimateCount(options: RangeOptions): { readonly count: number };
  getDBProperty(name: string): string | undefined;
  getDBIntProperty(name: string): number | undefined;
  /** The last error of a background flush or compaction. */
  getLastError(): Error | null;
  close(): void;
  /** Closes the database even if it cannot be flushed, and removes its directory. */
  destroy(): void;
}

export interface Binding {
  readonly RocksDatabase: {
    new (store: RocksStore): RocksDatabase;
    /** Applies to the whole process. */
    config(options: { readonly shutdownOnExit: boolean }): void;
  };
  readonly Store: new (path: string, options: Readonly<Record<string, unknown>>) => RocksStore;
  readonly Transaction: new (
    store: RocksStore,
    options?: { readonly disableSnapshot: boolean },
  ) => RocksTransaction;
  /** Returns 0 if the lock is held, even by this process. */
  tryFileLock(path: string): number;
  fileLockRelease(token: number): void;
}

/** Throws `ValueError`, which says what to install. */
export function loadBinding(): Binding {
  try {
    return createRequire(import.meta.url)(PACKAGE) as Binding;
  } catch (error) {
    throw new ValueError(`the rocksdb storage engine is not available: ${explain(toError(error))}`);
  }
}

function explain(error: Error): string {
  if (!PLATFORMS.includes(platform()) || !ARCHITECTURES.includes(arch())) {
    return `${PACKAGE} has no build for ${platform()} on ${arch()}; use leveldb`;
  }
  if (errorCode(error) === "ERR_DLOPEN_FAILED") {
    return `${error.message.split("\n", 1)[0]!}; use a newer operating system, or leveldb`;
  }
  const binary = [PACKAGE, platform(), arch(), ...(platform() === "linux" ? [libcName()] : [])];
  const packages = [PACKAGE, binary.join("-")].map((name) => `${name}@${BINDING_VERSION}`);
  return `run "npm install -g ${packages.join(" ")}", without -g if Kvorum is installed in a project`;
}
