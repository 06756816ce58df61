/** `du`: reports space usage by key prefix. */
import { EtcdError, EtcdErrors, GrpcCode, hasStatus, isTransient } from "@kvorum/proto";
import type { Command } from "../../command.ts";
import { badArguments, commandError } from "../../ctl-error.ts";
import { humanizeBytes } from "../../go/humanize.ts";
import { prefixRange } from "../../input/key-range.ts";
import { openSpinner } from "../../io/progress.ts";
import { withBackoff } from "../../keyspace/back-off.ts";
import { checkSeparator } from "../../keyspace/directories.ts";
import { retryOnCompaction, type Store } from "../../keyspace/pages.ts";
import { scanUsage } from "../../keyspace/scan-usage.ts";
import { readUsage, type Usage, type UsageQuery, type UsageSummary } from "../../keyspace/usage.ts";
import { formatKey, formatKeyCount, pluralize, textField } from "../../printers/format-key.ts";
import { alignLines } from "../../printers/columns.ts";
import type { Report } from "../../report.ts";
import { optionalPrefix } from "../shared/arguments.ts";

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

const ATTEMPTS_MAX = 3;
const UNSUPPORTED =
  "--old-versions needs a member that runs Kvorum: choose one with --endpoints, or omit the flag";

/** Asks a member for the usage, and reads the values only if the member cannot compute it. */
async function measureUsage(
  store: Store,
  query: UsageQuery & { readonly oldVersions: boolean },
  showProgress: (text: string) => void,
): Promise<UsageSummary> {
  checkSeparator(query.separator);
  const { client, call } = withBackoff(store);
  const { key } = prefixRange(query.prefix);
  const onScanned = (versions: number): void => showProgress(pluralize(versions, "version"));
  for (let attempt = 1; ; attempt++) {
    // Unlike the scan, this call has a deadline, so its error says why no member is reachable.
    await call((options) => client.kv.range({ key, countOnly: true }, options));
    try {
      return await call((options) => scanUsage(client, query, options, onScanned));
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      if (error.code === GrpcCode.Unimplemented) break;
      const mayRetry =
        hasStatus(error, EtcdErrors.compacted, EtcdErrors.contextDeadlineExceeded) ||
        isTransient(error);
      if (!mayRetry || attempt === ATTEMPTS_MAX) throw error;
    }
  }
  if (query.oldVersions) throw commandError(UNSUPPORTED);
  return retryOnCompaction(() =>
    readUsage(store, query, (keys) => showProgress(formatKeyCount(keys))),
  );
}

export const du: Command = async ({ args, flags, io, session }) => {
  const prefix = optionalPrefix("du", args);
  const [depth, top] = [flags.number("depth"), flags.number("top")];
  if (depth < 0 || top < 0) throw badArguments("--depth and --top must not be negative");
  const separator = flags.string("separator");
  const oldVersions = flags.bool("old-versions");
  const query = { prefix, oldVersions, separator, depth, top: top === 0 ? undefined : top };
  const store = await session();
  using spinner = await openSpinner(io, "reading");
  return usageReport(await measureUsage(store, query, (text) => spinner.show(text)), oldVersions);
};
