/** Asks a member for the usage, and reads the values only if the member cannot compute it. */
import { EtcdError, EtcdErrors, GrpcCode, isTransient } from "@kvorum/proto";
import { CtlError } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { prefixRange } from "../../input/key-range.ts";
import { withBackoff } from "../../keyspace/back-off.ts";
import { checkSeparator } from "../../keyspace/directories.ts";
import { retryOnCompaction, type Store } from "../../keyspace/pages.ts";
import { scanUsage } from "../../keyspace/scan-usage.ts";
import { readUsage, type UsageQuery, type UsageSummary } from "../../keyspace/usage.ts";
import { formatKeyCount, pluralize } from "../../printers/format-key.ts";

const ATTEMPTS_MAX = 3;
const UNSUPPORTED =
  "--old-versions needs a member that runs Kvorum 0.6.0 or newer: choose one with --endpoints, or omit the flag";

export async function measureUsage(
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
        error.is(EtcdErrors.compacted) ||
        error.is(EtcdErrors.contextDeadlineExceeded) ||
        isTransient(error);
      if (!mayRetry || attempt === ATTEMPTS_MAX) throw error;
    }
  }
  if (query.oldVersions) throw new CtlError(ExitCode.error, UNSUPPORTED);
  return retryOnCompaction(() =>
    readUsage(store, query, (keys) => showProgress(formatKeyCount(keys))),
  );
}
