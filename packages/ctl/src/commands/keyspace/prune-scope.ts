/** The prefix under which `apply --prune` deletes keys. It depends on the flag and the declared prefix, not on the keys. */
import { startsWith } from "../../input/key-range.ts";
import type { KeyFile } from "../../keyspace/files/key-file.ts";
import { formatKey } from "../../printers/format-key.ts";
import { badArguments } from "../shared/arguments.ts";

const formatPrefix = (prefix: Uint8Array): string =>
  prefix.length === 0 ? '""' : formatKey(prefix);

/** `prefixFlag` is the value of `--prefix`. An empty one is often an unset variable, and so requires `force`. */
export function resolvePrunePrefix(
  file: KeyFile,
  prefixFlag: Uint8Array | undefined,
  force: boolean,
): Uint8Array {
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
  if (prefix.length > 0 || isDeclared || force) return prefix;
  throw badArguments(
    '--prune with --prefix "" would cover all keys; if this is intended, add --force',
  );
}
