/**
 * The scope in which `apply --prune` may delete keys. A mistake such as `--prefix "/$APP"` with an unset
 * variable, or `/app` for `/app/`, must not delete keys that the file does not cover.
 */
import { CtlError } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { startsWith } from "../../input/key-range.ts";
import type { KeyFile } from "../../keyspace/files/key-file.ts";
import { shown } from "../../printers/key-text.ts";

export interface PruneScope {
  readonly prefix: Uint8Array;
  /**
   * Throws if a key under the prefix must not be deleted. `overlaps` is true if any key in the file already
   * exists.
   */
  readonly check: (key: Uint8Array, overlaps: boolean) => void;
}

const SLASH = 0x2f;

const refusal = (text: string): CtlError => new CtlError(ExitCode.badArgs, text);
const nameOf = (prefix: Uint8Array): string => (prefix.length === 0 ? '""' : shown(prefix));
const IF_MEANT = "if this is intended, add --force";

/** `prefixFlag` is the value of `--prefix`. With `force`, it is trusted even if the file declares no prefix. */
export async function pruneScope(
  file: KeyFile,
  given: Uint8Array | undefined,
  force: boolean,
): Promise<PruneScope> {
  // An empty file is often the output of a failed program.
  if (file.keys === 0 && file.prefix === undefined) {
    throw refusal("the file is empty, so --prune deletes nothing");
  }
  if (file.isPartial) {
    throw refusal(`${file.name} does not list all keys of one prefix, so --prune cannot use it`);
  }
  const prefix = given ?? file.prefix;
  if (prefix === undefined) {
    throw refusal("the file declares no prefix, so --prune requires one, such as --prefix /app/");
  }
  if (file.prefix !== undefined && !startsWith(prefix, file.prefix)) {
    throw refusal(
      `the file covers only ${nameOf(file.prefix)}, not --prefix ${nameOf(prefix)}; omit the flag or narrow it`,
    );
  }
  const isDeclared = file.prefix !== undefined && !file.isRelative;
  if (isDeclared || force) return { prefix, check: () => undefined };
  if (prefix.length === 0 || (prefix.length === 1 && prefix[0] === SLASH)) {
    throw refusal(`--prune with --prefix ${nameOf(prefix)} would cover all keys; ${IF_MEANT}`);
  }
  return {
    prefix,
    check: file.isRelative ? checkOverlap(prefix) : await checkFolder(file, prefix),
  };
}

/**
 * The keys of a nested map are relative to the prefix, so only an overlap with existing keys can confirm the
 * prefix.
 */
function checkOverlap(prefix: Uint8Array): PruneScope["check"] {
  return (key, overlaps) => {
    if (overlaps) return;
    const reason = `no key in the file exists under --prefix ${nameOf(prefix)}, so --prune would delete all keys under it, such as ${shown(key)}`;
    throw refusal(`${reason}; ${IF_MEANT}`);
  };
}

/** A file that declares no prefix covers the deepest directory that contains all of its keys. */
async function checkFolder(file: KeyFile, prefix: Uint8Array): Promise<PruneScope["check"]> {
  const common = await commonStart(file, prefix);
  if (common === undefined) {
    throw refusal(
      `no key in the file is under --prefix ${nameOf(prefix)}, so --prune would delete all keys under it; ${IF_MEANT}`,
    );
  }
  const folder = common.subarray(0, Math.max(common.lastIndexOf(SLASH) + 1, prefix.length));
  return (key) => {
    if (startsWith(key, folder)) return;
    const reason = `--prefix ${nameOf(prefix)} would delete ${shown(key)}, but the file only has keys under ${shown(folder)}`;
    throw refusal(`${reason}; use that prefix, or ${IF_MEANT}`);
  };
}

/** Returns the longest common prefix of the file's keys under `prefix`, or undefined if there are none. */
async function commonStart(file: KeyFile, prefix: Uint8Array): Promise<Buffer | undefined> {
  let common: Buffer | undefined;
  for await (const records of file.records()) {
    for (const { key } of records) {
      if (!startsWith(key, prefix)) continue;
      common ??= Buffer.from(key);
      const differs = common.findIndex((byte, i) => byte !== key[i]);
      if (differs >= 0) common = common.subarray(0, differs);
    }
  }
  return common;
}
