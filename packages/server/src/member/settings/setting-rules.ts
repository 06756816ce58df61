import { type ClusterSetting, parseSize } from "@kvorum/proto";
import { parseCompaction } from "../../config/auto-compaction.ts";
import { parseQuota } from "./setting-values.ts";
import { parseCount, parseNonNegativeMs } from "./units.ts";

export interface SettingRule {
  /** Describes the valid values, for the error message. */
  readonly expected: string;
  readonly accepts: (text: string) => boolean;
}

/** Below this, the files of an empty store could exceed the quota. */
const QUOTA_BYTES_MIN = 16 * 1024 ** 2;
const MODES = ["periodic", "revision"];

export const SETTING_RULES: Readonly<Record<ClusterSetting, SettingRule>> = {
  "quota-backend-bytes": {
    expected: "a size of at least 16MiB, such as 8GiB, or none",
    accepts: (text) => text === "none" || (parseQuota(text) ?? 0) >= QUOTA_BYTES_MIN,
  },
  "auto-compaction-mode": {
    expected: "periodic or revision",
    accepts: (text) => MODES.includes(text),
  },
  "auto-compaction-retention": {
    expected: "a duration such as 1h, or a number of revisions in revision mode",
    accepts: (retention) =>
      MODES.some((mode) => parseCompaction({ mode, retention }) !== undefined),
  },
  "history-retention": {
    expected: "a duration such as 24h or 7d, or 0 to disable history",
    accepts: (text) => parseNonNegativeMs(text) !== undefined,
  },
  "history-max-bytes": {
    expected: "a size such as 4GiB",
    accepts: (text) => parseSize(text) !== undefined,
  },
  "max-txn-ops": {
    expected: "a positive integer",
    accepts: (text) => (parseCount(text) ?? 0) >= 1,
  },
};
