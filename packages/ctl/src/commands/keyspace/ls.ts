/** `ls`: lists the keys and directories directly under a prefix. */
import type { Command } from "../../command.ts";
import { keyCount, shown, textField } from "../../printers/key-text.ts";
import { type Entry, readEntries } from "../../keyspace/directories.ts";
import { despiteCompactions } from "../../keyspace/pages.ts";
import { alignedLines } from "../../printers/columns.ts";
import { optionalPrefix } from "../shared/arguments.ts";

function longLine({ name, isFolder, keys, modRevision, version }: Entry): readonly string[] {
  const about = isFolder ? keyCount(keys) : `revision ${modRevision}, version ${version}`;
  return [about, shown(name)];
}

function row({ name, isFolder, keys, modRevision, version }: Entry): readonly string[] {
  const own = isFolder ? ["", ""] : [String(modRevision), String(version)];
  return [shown(name), String(keys), ...own];
}

/** Returns the JSON form of an entry. */
export function entryJson(entry: Entry): Readonly<Record<string, unknown>> {
  const { name, isFolder, keys, modRevision, version } = entry;
  if (isFolder) return { ...textField("folder", name), keys };
  return { ...textField("key", name), modRevision, version };
}

export const ls: Command = async ({ args, flags, session }) => {
  const prefix = optionalPrefix("ls", args);
  const query = { prefix, separator: flags.string("separator"), depth: 1 };
  const store = await session();
  const { revision, entries } = await despiteCompactions(() => readEntries(store, query));
  return {
    kind: "listing",
    lines: () =>
      flags.bool("long")
        ? alignedLines(entries.map(longLine), (column) => column === 0)
        : entries.map(({ name }) => shown(name)),
    table: () => ({
      header: ["name", "keys", "revision", "version"],
      rows: entries.map(row),
    }),
    json: () => ({ revision, entries: entries.map(entryJson) }),
  };
};
