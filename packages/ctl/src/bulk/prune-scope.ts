/**
 * Where `apply --prune` may delete. A script's `--prefix "/$APP"` with an unset variable, or `/app` for `/app/`, must not
 * reach keys that the file says nothing about.
 */
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import { startsWith } from "../input/key-range.ts";
import type { KeyFile } from "../keyspace/files/key-file.ts";
import { shown } from "../keyspace/key-text.ts";

export interface PruneScope {
  readonly prefix: Uint8Array;
  /** Throws if a key below the prefix must not be deleted. */
  readonly check: (key: Uint8Array) => void;
}

const SLASH = 0x2f;

const refusal = (text: string): CtlError => new CtlError(ExitCode.badArgs, text);
const nameOf = (prefix: Uint8Array): string => (prefix.length === 0 ? '""' : shown(prefix));
const declare = (prefix: Uint8Array): string =>
  `if that is meant, let the file begin with the entry {"prefix":${JSON.stringify(Buffer.from(prefix).toString())}}`;

/** `given` is the flag `--prefix`. */
export async function pruneScope(
  file: KeyFile,
  given: Uint8Array | undefined,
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
    const covered = nameOf(file.prefix);
    throw refusal(
      `the file covers only ${covered}, not --prefix ${nameOf(prefix)}; leave the flag out, or narrow it`,
    );
  }
  if (file.isRelative && prefix.length < 2) {
    throw refusal(
      `--prune with --prefix ${nameOf(prefix)} would reach all keys; name a folder, such as /app/`,
    );
  }
  if (file.prefix !== undefined) return { prefix, check: () => undefined };
  if (prefix.length === 0) {
    throw refusal(`--prefix is empty, so --prune would reach all keys; ${declare(prefix)}`);
  }
  return inferredScope(file, prefix);
}

/** Without a prefix in the file, its keys show what it covers. */
async function inferredScope(file: KeyFile, prefix: Uint8Array): Promise<PruneScope> {
  const common = await commonStart(file, prefix);
  if (common === undefined) {
    throw refusal(
      `no key of the file is below --prefix ${nameOf(prefix)}, so --prune would delete all of them; ${declare(prefix)}`,
    );
  }
  const isFolder = prefix.length > 1 && prefix.at(-1) === SLASH;
  const end = isFolder ? -1 : common.indexOf(SLASH, prefix.length);
  const folder = end < 0 ? prefix : common.subarray(0, end + 1);
  const check = (key: Uint8Array): void => {
    if (startsWith(key, folder)) return;
    const reason = `--prefix ${nameOf(prefix)} would delete ${shown(key)}, but the file has only keys below ${shown(folder)}`;
    throw refusal(`${reason}; give that prefix, or, ${declare(prefix)}`);
  };
  return { prefix, check };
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
