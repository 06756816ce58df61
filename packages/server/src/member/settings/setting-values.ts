/** The cluster-wide settings, and conversions between their parsed and text forms. */
import { type ClusterSetting, parseSize } from "@kvorum/proto";
import {
  type AutoCompaction,
  type CompactionTexts,
  parseCompaction,
} from "../../config/auto-compaction.ts";
import { formatDuration, formatSize, parseCount, parseNonNegativeMs } from "./units.ts";

export interface SettingValues {
  /** 0 disables the quota. */
  readonly quotaBytes: number;
  readonly txnOpsMax: number;
  readonly autoCompaction: AutoCompaction;
  /** How long compacted versions are retained in the history. 0 disables it. */
  readonly historyRetentionMs: number;
  readonly historyBytesMax: number;
}

export type PartialSettings = {
  readonly [Name in keyof SettingValues]: SettingValues[Name] | undefined;
};

export type SettingTexts = ReadonlyMap<string, string>;

const NO_QUOTA = "none";

export function parseQuota(text: string): number | undefined {
  return text === NO_QUOTA ? 0 : parseSize(text);
}

function formatQuota(bytes: number): string {
  return bytes === 0 ? NO_QUOTA : formatSize(bytes);
}

/** Parses the settings, skipping those that are unset or that only a later release understands. */
export function valuesOf(texts: SettingTexts): PartialSettings {
  const read = (
    name: ClusterSetting,
    parse: (text: string) => number | undefined,
  ): number | undefined => {
    const text = texts.get(name);
    return text === undefined ? undefined : parse(text);
  };
  const mode = texts.get("auto-compaction-mode") ?? "periodic";
  const retention = texts.get("auto-compaction-retention");
  return {
    quotaBytes: read("quota-backend-bytes", parseQuota),
    txnOpsMax: read("max-txn-ops", parseCount),
    autoCompaction: retention === undefined ? undefined : parseCompaction({ mode, retention }),
    historyRetentionMs: read("history-retention", parseNonNegativeMs),
    historyBytesMax: read("history-max-bytes", parseSize),
  };
}

/** Formats the settings canonically, so that equal values produce equal strings. Omits undefined values. */
export function textsOf(values: PartialSettings): SettingTexts {
  const compaction = compactionTexts(values.autoCompaction);
  const texts: Readonly<Record<ClusterSetting, string | undefined>> = {
    "quota-backend-bytes": textOf(values.quotaBytes, formatQuota),
    "auto-compaction-mode": compaction?.mode,
    "auto-compaction-retention": compaction?.retention,
    "history-retention": textOf(values.historyRetentionMs, formatDuration),
    "history-max-bytes": textOf(values.historyBytesMax, formatSize),
    "max-txn-ops": textOf(values.txnOpsMax, String),
  };
  const isSet = (entry: [string, string | undefined]): entry is [string, string] =>
    entry[1] !== undefined;
  return new Map(Object.entries(texts).filter(isSet));
}

function textOf(value: number | undefined, format: (value: number) => string): string | undefined {
  return value === undefined ? undefined : format(value);
}

function compactionTexts(compaction: AutoCompaction | undefined): CompactionTexts | undefined {
  switch (compaction?.mode) {
    case undefined:
      return undefined;
    case "off":
      return { mode: "periodic", retention: "0" };
    case "periodic":
      return { mode: "periodic", retention: formatDuration(compaction.periodMs) };
    case "revision":
      return { mode: "revision", retention: String(compaction.revisions) };
  }
}
