/** The prefix under which `apply --prune` deletes keys. */
import { startsWith } from "../../input/key-range.ts";
import type { KeyFile } from "../../keyspace/files/key-file.ts";
import { formatKey } from "../../printers/format-key.ts";
import { badArguments } from "../shared/arguments.ts";

const formatPrefix = (prefix: Uint8Array): string =>
  prefix.length === 0 ? '""' : formatKey(prefix);

async function hasKeyUnder(file: KeyFile, prefix: Uint8Array): Promise<boolean> {
  for await (const records of file.records()) {
    if (records.some(({ key }) => startsWith(key, prefix))) return true;
  }
  return false;
}

/** `prefixFlag` is the value of `--prefix`. An empty one is often an unset variable, and so requires `force`. */
export async function resolvePrunePrefix(
  file: KeyFile,
  prefixFlag: Uint8Array | undefined,
  force: boolean,
): Promise<Uint8Array> {
  // An empty file is often the output of a failed program.
  if (file.keys === 0 && file.prefix === undefined) {
    throw badArguments("the file is empty, so --prune deletes nothing");
  }
  if (file.isPartial) {
    throw badArguments(
      `${file.name} does not list all keys of one prefix, so --prune cannot use it`,
    );
  }
  const prefix = prefixFlag ?? file.prefix;
  if (prefix === undefined) {
    throw badArguments(
      "the file declares no prefix, so --prune requires one, such as --prefix /app/",
    );
  }
  if (file.prefix !== undefined && !startsWith(prefix, file.prefix)) {
    throw badArguments(
      `the file covers only ${formatPrefix(file.prefix)}, not --prefix ${formatPrefix(prefix)}; omit the flag or narrow it`,
    );
  }
  const isDeclared = file.prefix !== undefined && !file.isRelative;
  if (isDeclared || force) return prefix;
  if (prefix.length === 0) {
    throw badArguments(
      '--prune with --prefix "" would cover all keys; if this is intended, add --force',
    );
  }
  if (await hasKeyUnder(file, prefix)) return prefix;
  throw badArguments(
    `no key in the file is under --prefix ${formatPrefix(prefix)}, so --prune would delete all keys under it; if this is intended, add --force`,
  );
}
