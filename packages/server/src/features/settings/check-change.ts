import {
  BACKUP_SETTINGS,
  type BackupSetting,
  CLUSTER_SETTINGS,
  type ClusterSetting,
  type EtcdError,
  Setting,
  SettingsChangeRequest,
} from "@kvorum/proto";
import { parseCompaction } from "../../base/lib/auto-compaction.ts";
import { nearestName } from "../../config/nearest-name.ts";
import { TLS_REQUIRED_RECORD } from "../../store/state/cluster-settings.ts";
import { invalidArgument } from "../../base/lib/status-errors.ts";
import { ValueError, quoteInput } from "../../base/lib/value-error.ts";
import { isKnownBackupSetting, normalizeBackupSetting } from "../../config/backup-values.ts";
import {
  formatSettings,
  NUMERIC_SETTINGS,
  parseSettings,
  type RawSettings,
  type SettingRule,
} from "../../store/state/setting-values.ts";

const ALL_SETTINGS: readonly string[] = [...CLUSTER_SETTINGS, ...BACKUP_SETTINGS];
const MODE = "auto-compaction-mode";
const RETENTION = "auto-compaction-retention";

const MODES = ["periodic", "revision"];

const SETTING_RULES: Readonly<Record<ClusterSetting, SettingRule>> = {
  ...NUMERIC_SETTINGS,
  "auto-compaction-mode": {
    expected: "periodic or revision",
    accepts: (text) => MODES.includes(text),
  },
  "auto-compaction-retention": {
    expected: "a duration such as 1h, or a number of revisions in revision mode",
    accepts: (retention) =>
      MODES.some((mode) => parseCompaction({ mode, retention }) !== undefined),
  },
};

/**
 * Returns the change in the normalized form stored in the log, or throws an `EtcdError` if it is invalid.
 * `current` holds the existing cluster settings.
 */
export function checkChange(
  { set, unset }: SettingsChangeRequest,
  current: RawSettings,
): SettingsChangeRequest {
  const names = [...set.map(({ flag }) => flag), ...unset];
  if (names.length === 0) throw invalidArgument("the request specifies no settings");
  // Only members set this record, but an operator may give up a requirement that came with restored data.
  if (set.length === 0 && unset.join() === "tls-required") {
    return SettingsChangeRequest.create({ unset: [TLS_REQUIRED_RECORD] });
  }
  for (const [position, name] of names.entries()) {
    if (!ALL_SETTINGS.includes(name)) throw unknownSettingError(name);
    if (names.indexOf(name) !== position) throw invalidArgument(`${name} is specified twice`);
  }
  const backup = set.flatMap(({ flag, value }) =>
    isKnownBackupSetting(flag) ? [[flag, checkBackupValue(flag, value)] as const] : [],
  );
  for (const { flag, value } of set) {
    if (isKnownBackupSetting(flag)) continue;
    const { expected, accepts } = SETTING_RULES[flag as ClusterSetting];
    if (!accepts(value)) {
      throw invalidArgument(`${flag} must be ${expected}, got ${quoteInput(value)}`);
    }
  }
  const requested = new Map(set.map(({ flag, value }) => [flag, value]));
  const isCompactionUnset = unset.includes(MODE) || unset.includes(RETENTION);
  const next = completeCompactionPair(requested, isCompactionUnset ? new Map() : current);
  const removed = new Set([...unset, ...(isCompactionUnset ? [MODE, RETENTION] : [])]);
  return SettingsChangeRequest.create({
    set: [...normalize(next), ...backup].map(([flag, value]) => Setting.create({ flag, value })),
    unset: [...removed].filter((name) => !next.has(name)),
  });
}

/** Members ignore a stored value that they cannot parse, such as more hours than a duration can hold. */
function normalize(requested: RawSettings): RawSettings {
  const normalized = formatSettings(parseSettings(requested));
  for (const [flag, value] of normalized) {
    if (SETTING_RULES[flag as ClusterSetting].accepts(value)) continue;
    throw invalidArgument(`${flag} is too large: ${quoteInput(requested.get(flag) ?? value)}`);
  }
  return normalized;
}

/** The compaction mode and retention are only meaningful together, so they are set and unset together. */
function completeCompactionPair(requested: RawSettings, current: RawSettings): RawSettings {
  if (!requested.has(MODE) && !requested.has(RETENTION)) return requested;
  const mode = requested.get(MODE) ?? current.get(MODE) ?? "periodic";
  const retention = requested.get(RETENTION) ?? current.get(RETENTION);
  if (retention === undefined) throw invalidArgument(`${MODE} requires ${RETENTION}`);
  if (parseCompaction({ mode, retention }) === undefined) {
    const expectedForm = mode === "revision" ? "a number of revisions" : "a duration such as 1h";
    throw invalidArgument(
      `in ${mode} mode, ${RETENTION} must be ${expectedForm}, got ${quoteInput(retention)}`,
    );
  }
  return new Map([...requested, [MODE, mode], [RETENTION, retention]]);
}

function checkBackupValue(name: BackupSetting, text: string): string {
  try {
    return normalizeBackupSetting(name, text);
  } catch (error) {
    throw error instanceof ValueError ? invalidArgument(`${name}: ${error.message}`) : error;
  }
}

function unknownSettingError(name: string): EtcdError {
  const nearest = nearestName(name.replace(/^--/, ""), ALL_SETTINGS);
  const hint =
    nearest === undefined
      ? `valid settings are ${ALL_SETTINGS.join(", ")}`
      : `did you mean ${nearest}?`;
  return invalidArgument(`unknown cluster setting ${quoteInput(name)}: ${hint}`);
}
