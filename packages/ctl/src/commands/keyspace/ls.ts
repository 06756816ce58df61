/** `ls`: lists the keys and directories directly under a prefix. */
import type { Command } from "../../command.ts";
import { formatKeyCount, formatKey, textField } from "../../printers/format-key.ts";
import { type Entry, readEntries } from "../../keyspace/directories.ts";
import { retryOnCompaction } from "../../keyspace/pages.ts";
import { alignLines } from "../../printers/columns.ts";
import { optionalPrefix } from "../shared/arguments.ts";

function longLine({ name, isDirectory, keys, modRevision, version }: Entry): readonly string[] {
  const details = isDirectory
    ? formatKeyCount(keys)
    : `revision ${modRevision}, version ${version}`;
  return [details, formatKey(name)];
}

function toRow({ name, isDirectory, keys, modRevision, version }: Entry): readonly string[] {
  const versionCells = isDirectory ? ["", ""] : [String(modRevision), String(version)];
  return [formatKey(name), String(keys), ...versionCells];
}

export function entryJson(entry: Entry): Readonly<Record<string, unknown>> {
  const { name, isDirectory, keys, modRevision, version } = entry;
  if (isDirectory) return { ...textField("folder", name), keys };
  return { ...textField("key", name), modRevision, version };
}

export const ls: Command = async ({ args, flags, session }) => {
  const prefix = optionalPrefix("ls", args);
  const query = { prefix, separator: flags.string("separator"), depth: 1 };
  const store = await session();
  const { revision, entries } = await retryOnCompaction(() => readEntries(store, query));
  return {
    kind: "listing",
    lines: () =>
      flags.bool("long")
        ? alignLines(entries.map(longLine), (column) => column === 0)
        : entries.map(({ name }) => formatKey(name)),
    table: () => ({ header: ["name", "keys", "revision", "version"], rows: entries.map(toRow) }),
    json: () => ({ revision, entries: entries.map(entryJson) }),
  };
};
