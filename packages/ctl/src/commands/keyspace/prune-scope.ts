/**
 * Where `apply --prune` may delete. A script's `--prefix "/$APP"` with an unset variable, or `/app` for `/app/`, must not
 * reach keys that the file says nothing about.
 */
import { CtlError } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { startsWith } from "../../input/key-range.ts";
import type { KeyFile } from "../../keyspace/files/key-file.ts";
import { shown } from "../../printers/key-text.ts";

export interface PruneScope {
  readonly prefix: Uint8Array;
  /** Throws if a key below the prefix must not be deleted. `overlaps`: some key of the file exists already. */
  readonly check: (key: Uint8Array, overlaps: boolean) => void;
}

const SLASH = 0x2f;

const refusal = (text: string): CtlError => new CtlError(ExitCode.badArgs, text);
const nameOf = (prefix: Uint8Array): string => (prefix.length === 0 ? '""' : shown(prefix));
const IF_MEANT = "if that is meant, add --force";

/** `given` is the flag `--prefix`. `force` trusts it where the file names no prefix of its own. */
export async function pruneScope(
  file: KeyFile,
  given: Uint8Array | undefined,
  force: boolean,
): Promise<PruneScope> {
  // Such a file often comes from a program that has failed.
  if (file.keys === 0 && file.prefix === undefined) {
    throw refusal("the file is empty, so --prune deletes nothing");
  }
  if (file.isPartial) {
    throw refusal(`${file.name} does not list all keys of one prefix, so --prune cannot use it`);
  }
  const prefix = given ?? file.prefix;
  if (prefix === undefined) {
    throw refusal("the file names no prefix, so --prune needs one: --prefix /app/");
  }
  if (file.prefix !== undefined && !startsWith(prefix, file.prefix)) {
    throw refusal(
      `the file covers only ${nameOf(file.prefix)}, not --prefix ${nameOf(prefix)}; leave the flag out, or narrow it`,
    );
  }
  const isDeclared = file.prefix !== undefined && !file.isRelative;
  if (isDeclared || force) return { prefix, check: () => undefined };
  if (prefix.length === 0 || (prefix.length === 1 && prefix[0] === SLASH)) {
    throw refusal(`--prune with --prefix ${nameOf(prefix)} would reach all keys; ${IF_MEANT}`);
  }
  return {
    prefix,
    check: file.isRelative ? checkOverlap(prefix) : await checkFolder(file, prefix),
  };
}

/** The keys of a nested map go wherever the prefix says, so only the store can show that it is the right one. */
function checkOverlap(prefix: Uint8Array): PruneScope["check"] {
  return (key, overlaps) => {
    if (overlaps) return;
    const reason = `no key of the file exists below --prefix ${nameOf(prefix)}, so --prune would delete all that do, such as ${shown(key)}`;
    throw refusal(`${reason}; ${IF_MEANT}`);
  };
}

/** Without a prefix in the file, the folder that holds all of its keys is what it covers. */
async function checkFolder(file: KeyFile, prefix: Uint8Array): Promise<PruneScope["check"]> {
  const common = await commonStart(file, prefix);
  if (common === undefined) {
    throw refusal(
      `no key of the file is below --prefix ${nameOf(prefix)}, so --prune would delete all of them; ${IF_MEANT}`,
    );
  }
  const folder = common.subarray(0, Math.max(common.lastIndexOf(SLASH) + 1, prefix.length));
  return (key) => {
    if (startsWith(key, folder)) return;
    const reason = `--prefix ${nameOf(prefix)} would delete ${shown(key)}, but the file has only keys below ${shown(folder)}`;
    throw refusal(`${reason}; give that prefix, or ${IF_MEANT}`);
  };
}

/** The longest common start of the file's keys below the prefix; undefined if there are none. */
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
