/** A member's own flag values for the settings that the cluster can override. */
import type { Log } from "../env/env.ts";
import type { MemberSettings } from "../member/member-options.ts";
import { type RawSettings, type SettingValues, formatSettings } from "../state/setting-values.ts";

const HISTORY_RETENTION_MS = 24 * 60 * 60 * 1000;
const HISTORY_BYTES_MAX = 4 * 1024 ** 3;

export function getFlagValues({
  quotaBytes,
  txnOpsMax,
  autoCompaction,
  historyRetentionMs = HISTORY_RETENTION_MS,
  historyBytesMax = HISTORY_BYTES_MAX,
}: MemberSettings): SettingValues {
  return { quotaBytes, txnOpsMax, autoCompaction, historyRetentionMs, historyBytesMax };
}

/** Logs one line listing the flags that cluster settings override. */
export function logOverriddenFlags(flags: SettingValues, overrides: RawSettings, log: Log): void {
  const local = formatSettings(flags);
  const overridden = [...overrides].filter(
    ([name, text]) => local.has(name) && local.get(name) !== text,
  );
  if (overridden.length === 0) return;
  const fields = overridden.map(([name, text]) => [name, `${text}, not ${local.get(name)}`]);
  log.info("cluster settings override this member's flags", Object.fromEntries(fields));
}
