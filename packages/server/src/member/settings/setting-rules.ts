/** Each setting of a cluster has a rule for the values that it takes. */
import { type ClusterSetting, parseSize } from "@kvorum/proto";
import { parseCompaction } from "../../config/auto-compaction.ts";
import { parseQuota } from "./setting-values.ts";
import { parseCount, parseNonNegativeMs } from "./units.ts";

export interface SettingRule {
  /** Ends the sentence that refuses other values. */
  readonly takes: string;
  readonly accepts: (text: string) => boolean;
}

/** With less, the files of an empty store could fill it. */
const QUOTA_BYTES_MIN = 16 * 1024 ** 2;
const MODES = ["periodic", "revision"];

export const SETTING_RULES: Readonly<Record<ClusterSetting, SettingRule>> = {
  "quota-backend-bytes": {
    takes: "a size of 16MiB or more, such as 8GiB, or none",
    accepts: (text) => text === "none" || (parseQuota(text) ?? 0) >= QUOTA_BYTES_MIN,
  },
  "auto-compaction-mode": {
    takes: "periodic or revision",
    accepts: (text) => MODES.includes(text),
  },
  "auto-compaction-retention": {
    takes: "a time such as 1h, or a number of revisions in the mode revision",
    accepts: (retention) =>
      MODES.some((mode) => parseCompaction({ mode, retention }) !== undefined),
  },
  "history-retention": {
    takes: "a time such as 24h or 7d, or 0 to keep nothing",
    accepts: (text) => parseNonNegativeMs(text) !== undefined,
  },
  "history-max-bytes": {
    takes: "a size such as 4GiB",
    accepts: (text) => parseSize(text) !== undefined,
  },
  "max-txn-ops": {
    takes: "a number of 1 or more",
    accepts: (text) => (parseCount(text) ?? 0) >= 1,
  },
};
