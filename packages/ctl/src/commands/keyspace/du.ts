/** `du`: reports space usage by key prefix. */
import type { Command } from "../../command.ts";
import { humanizeBytes } from "../../go/humanize.ts";
import { openSpinner } from "../../io/progress.ts";
import { formatKeyCount, formatKey, textField } from "../../printers/format-key.ts";
import { retryOnCompaction } from "../../keyspace/pages.ts";
import { readUsage, type Usage, type UsageSummary } from "./usage.ts";
import { alignLines } from "../../printers/columns.ts";
import type { Report } from "../../report.ts";
import { badArguments, optionalPrefix } from "../shared/arguments.ts";

function usageJson({ name, isDirectory, keys, bytes, modRevision }: Usage): object {
  const identity = isDirectory ? { ...textField("folder", name), keys } : textField("key", name);
  return { ...identity, bytes, modRevision };
}

function usageReport({ revision, total, parts }: UsageSummary): Report {
  const rows = [
    ...parts.map((usage) => ({ ...usage, title: formatKey(usage.name) })),
    { ...total, title: "total" },
  ];
  return {
    kind: "listing",
    lines: () =>
      alignLines(
        rows.map(({ title, keys, bytes, modRevision }) => [
          humanizeBytes(bytes),
          formatKeyCount(keys),
          `revision ${modRevision}`,
          title,
        ]),
        (column) => column < 3,
      ),
    table: () => ({
      header: ["name", "keys", "size", "revision"],
      rows: rows.map(({ title, keys, bytes, modRevision }) => [
        title,
        String(keys),
        humanizeBytes(bytes),
        String(modRevision),
      ]),
    }),
    json: () => ({
      revision,
      keys: total.keys,
      bytes: total.bytes,
      modRevision: total.modRevision,
      entries: parts.map(usageJson),
    }),
  };
}

export const du: Command = async ({ args, flags, io, session }) => {
  const prefix = optionalPrefix("du", args);
  const [depth, top] = [flags.number("depth"), flags.number("top")];
  if (depth < 0 || top < 0) throw badArguments("--depth and --top must not be negative");
  const separator = flags.string("separator");
  const query = { prefix, separator, depth, top: top === 0 ? undefined : top };
  const store = await session();
  const spinner = await openSpinner(io, "reading");
  const onProgress = (keys: number): void => spinner.show(formatKeyCount(keys));
  try {
    return usageReport(await retryOnCompaction(() => readUsage(store, query, onProgress)));
  } finally {
    spinner.end();
  }
};
