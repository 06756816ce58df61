/** `du`: reports space usage by key prefix. */
import type { Command } from "../../command.ts";
import { humanizeBytes } from "../../go/humanize.ts";
import { openSpinner } from "../../io/progress.ts";
import { formatKeyCount, formatKey, pluralize, textField } from "../../printers/format-key.ts";
import type { Usage, UsageSummary } from "../../keyspace/usage.ts";
import { measureUsage } from "./measure-usage.ts";
import { alignLines } from "../../printers/columns.ts";
import type { Report } from "../../report.ts";
import { badArguments, optionalPrefix } from "../shared/arguments.ts";

function usageJson({ name, isDirectory, keys, bytes, modRevision }: Usage): object {
  const identity = isDirectory ? { ...textField("folder", name), keys } : textField("key", name);
  return { ...identity, bytes, modRevision };
}

function usageReport({ revision, total, parts }: UsageSummary, withOld: boolean): Report {
  const ifOld = (...cells: string[]): string[] => (withOld ? cells : []);
  const oldJson = ({ oldVersions, oldBytes }: Usage): object =>
    withOld ? { oldVersions, oldBytes } : {};
  const rows = [
    ...parts.map((usage) => ({ ...usage, title: formatKey(usage.name) })),
    { ...total, title: "total" },
  ];
  return {
    kind: "listing",
    lines: () =>
      alignLines(
        rows.map(({ title, keys, bytes, modRevision, oldVersions = 0, oldBytes = 0 }) => [
          humanizeBytes(bytes),
          formatKeyCount(keys),
          ...ifOld(`${humanizeBytes(oldBytes)} in ${pluralize(oldVersions, "old version")}`),
          `revision ${modRevision}`,
          title,
        ]),
        (column) => column < (withOld ? 4 : 3),
      ),
    table: () => ({
      header: ["name", "keys", "size", ...ifOld("old versions", "old size"), "revision"],
      rows: rows.map(({ title, keys, bytes, modRevision, oldVersions = 0, oldBytes = 0 }) => [
        title,
        String(keys),
        humanizeBytes(bytes),
        ...ifOld(String(oldVersions), humanizeBytes(oldBytes)),
        String(modRevision),
      ]),
    }),
    json: () => ({
      revision,
      keys: total.keys,
      bytes: total.bytes,
      modRevision: total.modRevision,
      ...oldJson(total),
      entries: parts.map((usage) => ({ ...usageJson(usage), ...oldJson(usage) })),
    }),
  };
}

export const du: Command = async ({ args, flags, io, session }) => {
  const prefix = optionalPrefix("du", args);
  const [depth, top] = [flags.number("depth"), flags.number("top")];
  if (depth < 0 || top < 0) throw badArguments("--depth and --top must not be negative");
  const separator = flags.string("separator");
  const oldVersions = flags.bool("old-versions");
  const query = { prefix, oldVersions, separator, depth, top: top === 0 ? undefined : top };
  const store = await session();
  const spinner = await openSpinner(io, "reading");
  try {
    return usageReport(await measureUsage(store, query, (text) => spinner.show(text)), oldVersions);
  } finally {
    spinner.end();
  }
};
