/**
 * The scope in which `apply --prune` may delete keys. A mistake such as `--prefix "/$APP"` with an unset
 * variable, or `/app` for `/app/`, must not delete keys that the file does not cover.
 */
import { CtlError } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { startsWith } from "../../input/key-range.ts";
import type { KeyFile } from "../../keyspace/files/key-file.ts";
import { formatKey } from "../../printers/format-key.ts";

export interface PruneScope {
  readonly prefix: Uint8Array;
  /** Throws if a key under the prefix must not be deleted. `overlaps` is true if any key in the file already exists. */
  readonly check: (key: Uint8Array, overlaps: boolean) => void;
}

const SLASH = 0x2f;

const pruneError = (text: string): CtlError => new CtlError(ExitCode.badArgs, text);
const formatPrefix = (prefix: Uint8Array): string =>
  prefix.length === 0 ? '""' : formatKey(prefix);
const FORCE_HINT = "if this is intended, add --force";

/** `prefixFlag` is the value of `--prefix`. `force` accepts it even if it does not fit the keys in the file. */
export async function resolvePruneScope(
  file: KeyFile,
  prefixFlag: Uint8Array | undefined,
  force: boolean,
): Promise<PruneScope> {
  // An empty file is often the output of a failed program.
  if (file.keys === 0 && file.prefix === undefined) {
    throw pruneError("the file is empty, so --prune deletes nothing");
  }
  if (file.isPartial) {
    throw pruneError(`${file.name} does not list all keys of one prefix, so --prune cannot use it`);
  }
  const prefix = prefixFlag ?? file.prefix;
  if (prefix === undefined) {
    throw pruneError(
      "the file declares no prefix, so --prune requires one, such as --prefix /app/",
    );
  }
  if (file.prefix !== undefined && !startsWith(prefix, file.prefix)) {
    throw pruneError(
      `the file covers only ${formatPrefix(file.prefix)}, not --prefix ${formatPrefix(prefix)}; omit the flag or narrow it`,
    );
  }
  const isDeclared = file.prefix !== undefined && !file.isRelative;
  if (isDeclared || force) return { prefix, check: () => undefined };
  if (prefix.length === 0 || (prefix.length === 1 && prefix[0] === SLASH)) {
    throw pruneError(
      `--prune with --prefix ${formatPrefix(prefix)} would cover all keys; ${FORCE_HINT}`,
    );
  }
  return {
    prefix,
    check: file.isRelative ? createOverlapCheck(prefix) : await createDirectoryCheck(file, prefix),
  };
}

/**
 * The keys of a nested map are relative to the prefix, so only an overlap with existing keys can confirm the prefix.
 */
function createOverlapCheck(prefix: Uint8Array): PruneScope["check"] {
  return (key, overlaps) => {
    if (overlaps) return;
    const reason = `no key in the file exists under --prefix ${formatPrefix(prefix)}, so --prune would delete all keys under it, such as ${formatKey(key)}`;
    throw pruneError(`${reason}; ${FORCE_HINT}`);
  };
}

/** A file that declares no prefix covers the deepest directory that contains all of its keys. */
async function createDirectoryCheck(
  file: KeyFile,
  prefix: Uint8Array,
): Promise<PruneScope["check"]> {
  const common = await commonPrefix(file, prefix);
  if (common === undefined) {
    throw pruneError(
      `no key in the file is under --prefix ${formatPrefix(prefix)}, so --prune would delete all keys under it; ${FORCE_HINT}`,
    );
  }
  const directory = common.subarray(0, Math.max(common.lastIndexOf(SLASH) + 1, prefix.length));
  return (key) => {
    if (startsWith(key, directory)) return;
    const reason = `--prefix ${formatPrefix(prefix)} would delete ${formatKey(key)}, but the file only has keys under ${formatKey(directory)}`;
    throw pruneError(`${reason}; use that prefix, or ${FORCE_HINT}`);
  };
}

/** Returns the longest common prefix of the file's keys under `prefix`, or undefined if there are none. */
async function commonPrefix(file: KeyFile, prefix: Uint8Array): Promise<Buffer | undefined> {
  let common: Buffer | undefined;
  for await (const records of file.records()) {
    for (const { key } of records) {
      if (!startsWith(key, prefix)) continue;
      common ??= Buffer.from(key);
      const mismatchIndex = common.findIndex((byte, i) => byte !== key[i]);
      if (mismatchIndex >= 0) common = common.subarray(0, mismatchIndex);
    }
  }
  return common;
}
