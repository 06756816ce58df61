import {
  CLUSTER_SETTINGS,
  type ClusterSetting,
  EtcdError,
  GrpcCode,
  Setting,
  SettingsChangeRequest,
} from "@kvorum/proto";
import { parseCompaction } from "../../config/auto-compaction.ts";
import { nearestName } from "../../config/nearest-name.ts";
import { quote } from "../../lib/value-error.ts";
import { SETTING_RULES } from "./setting-rules.ts";
import { type SettingTexts, textsOf, valuesOf } from "./setting-values.ts";

const MODE = "auto-compaction-mode";
const RETENTION = "auto-compaction-retention";

/**
 * Returns the change in the normalized form stored in the log, or throws an `EtcdError` if it is invalid.
 * `current` holds the existing cluster settings.
 */
export function checkChange(
  { set, unset }: SettingsChangeRequest,
  current: SettingTexts,
): SettingsChangeRequest {
  const names = [...set.map(({ flag }) => flag), ...unset];
  if (names.length === 0) throw invalid("the request specifies no settings");
  for (const [position, name] of names.entries()) {
    if (!isSetting(name)) throw unknown(name);
    if (names.indexOf(name) !== position) throw invalid(`${name} is specified twice`);
  }
  for (const { flag, value } of set) {
    const { expected, accepts } = SETTING_RULES[flag as ClusterSetting];
    if (!accepts(value)) throw invalid(`${flag} must be ${expected}, got ${quote(value)}`);
  }
  const requested = new Map(set.map(({ flag, value }) => [flag, value]));
  const isCompactionUnset = unset.includes(MODE) || unset.includes(RETENTION);
  const next = withCompaction(requested, isCompactionUnset ? new Map() : current);
  const removed = new Set([...unset, ...(isCompactionUnset ? [MODE, RETENTION] : [])]);
  return SettingsChangeRequest.create({
    set: [...textsOf(valuesOf(next))].map(([flag, value]) => Setting.create({ flag, value })),
    unset: [...removed].filter((name) => !next.has(name)),
  });
}

/** The compaction mode and retention are only meaningful together, so they are set and unset together. */
function withCompaction(requested: SettingTexts, current: SettingTexts): SettingTexts {
  if (!requested.has(MODE) && !requested.has(RETENTION)) return requested;
  const mode = requested.get(MODE) ?? current.get(MODE) ?? "periodic";
  const retention = requested.get(RETENTION) ?? current.get(RETENTION);
  if (retention === undefined) throw invalid(`${MODE} requires ${RETENTION}`);
  if (parseCompaction({ mode, retention }) === undefined) {
    const takes = mode === "revision" ? "a number of revisions" : "a duration such as 1h";
    throw invalid(`in ${mode} mode, ${RETENTION} must be ${takes}, got ${quote(retention)}`);
  }
  return new Map([...requested, [MODE, mode], [RETENTION, retention]]);
}

function isSetting(name: string): name is ClusterSetting {
  return (CLUSTER_SETTINGS as readonly string[]).includes(name);
}

function unknown(name: string): EtcdError {
  const nearest = nearestName(name.replace(/^--/, ""), CLUSTER_SETTINGS);
  const hint =
    nearest === undefined
      ? `valid settings are ${CLUSTER_SETTINGS.join(", ")}`
      : `did you mean ${nearest}?`;
  return invalid(`unknown cluster setting ${quote(name)}: ${hint}`);
}

function invalid(reason: string): EtcdError {
  return new EtcdError(GrpcCode.InvalidArgument, reason);
}
