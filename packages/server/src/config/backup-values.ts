/** The settings of continuous backup, parsed from a member's flags or the cluster's settings, and formatted as text. */
import {
  BACKUP_INTERVAL_LIMITS,
  BACKUP_SETTINGS,
  type BackupSetting,
  parseDurationMs,
  type Setting,
} from "@kvorum/proto";
import { formatDurationMs } from "@kvorum/proto/go";
import { parseArchiveRecipients } from "../base/age/recipients.ts";
import { ValueError, quoteInput } from "../base/lib/value-error.ts";
import { parseStoreUrl, type StoreUrl } from "../base/object-store/store-url.ts";
import { formatDuration, parseCount } from "../store/state/setting-values.ts";
import type { FlagSet } from "./flags/flag-set.ts";
import type { FlagValues } from "./flags/flags.ts";

export interface BackupValues {
  /** Undefined if continuous backup is off. */
  readonly url: StoreUrl | undefined;
  /** Empty if backups are not encrypted. */
  readonly recipients: readonly string[];
  /** 0 disables either limit. */
  readonly retentionMs: number;
  readonly retentionCount: number;
  readonly snapshotIntervalMs: number;
  readonly uploadIntervalMs: number;
  readonly spoolBytes: number;
}

/** Overrides a member's location or recipients with none. An empty value is refused: it is usually an unset variable. */
export const NONE_VALUE = "none";

const { snapshotMsMin, uploadMsMin, uploadMsMax } = BACKUP_INTERVAL_LIMITS;

/** Reduces the flag to a list of keys, which joining members of any release can parse. Returns warnings. Throws `ValueError`. */
export function normalizeRecipients(flags: FlagSet): string[] {
  const name = "backup-recipients";
  const text = flags.getRaw(name);
  if (!text) return [];
  const warnings: string[] = [];
  const warn = (message: string): void => void warnings.push(`--${name}: ${message}`);
  flags.setList(
    name,
    forFlag(name, () => parseArchiveRecipients([text], warn)),
  );
  return warnings;
}

/** Throws `ValueError`. */
export function backupSettings(flags: FlagValues): BackupValues {
  const url = flags["backup-to"];
  const recipients = forFlag("backup-recipients", () =>
    parseArchiveRecipients(flags["backup-recipients"]),
  );
  const retentionMs = flags["backup-retention"];
  const snapshotIntervalMs = flags["backup-snapshot-interval"];
  if (retentionMs < 0) {
    throw new ValueError(
      `--backup-retention must be >=0 (set to ${formatDurationMs(retentionMs)})`,
    );
  }
  if (snapshotIntervalMs < snapshotMsMin) {
    const value = formatDurationMs(snapshotIntervalMs);
    throw new ValueError(`--backup-snapshot-interval must be at least 1s (set to ${value})`);
  }
  const uploadIntervalMs = flags["backup-upload-interval"];
  if (uploadIntervalMs < uploadMsMin || uploadIntervalMs > uploadMsMax) {
    const value = formatDurationMs(uploadIntervalMs);
    throw new ValueError(`--backup-upload-interval must be between 100ms and 1h (set to ${value})`);
  }
  return {
    url: url === "" ? undefined : forFlag("backup-to", () => parseStoreUrl(url)),
    recipients,
    retentionMs,
    retentionCount: flags["backup-retention-count"],
    snapshotIntervalMs,
    uploadIntervalMs,
    spoolBytes: flags["backup-spool-bytes"],
  };
}

/** Each throws `ValueError`. A location or a recipient is never quoted, because a mistaken one may be a secret. */
const PARSERS: Readonly<Record<BackupSetting, (text: string) => Partial<BackupValues>>> = {
  "backup-to": (text) => ({ url: isNone(text) ? undefined : parseStoreUrl(text) }),
  "backup-recipients": (text) => ({
    recipients: isNone(text) ? [] : parseArchiveRecipients([text]),
  }),
  "backup-retention": (text) => ({
    retentionMs: parseMs(text, 0, Infinity, "a duration such as 7d, or 0 for no limit"),
  }),
  "backup-retention-count": (text) => ({
    retentionCount: parseCount(text) ?? refuse(text, "a number of snapshots, or 0 for no limit"),
  }),
  "backup-snapshot-interval": (text) => ({
    snapshotIntervalMs: parseMs(text, snapshotMsMin, Infinity, "a duration of at least 1s"),
  }),
  "backup-upload-interval": (text) => ({
    uploadIntervalMs: parseMs(text, uploadMsMin, uploadMsMax, "a duration from 100ms to 1h"),
  }),
};

export function isKnownBackupSetting(name: string): name is BackupSetting {
  return (BACKUP_SETTINGS as readonly string[]).includes(name);
}

/** Returns the value in the form that the log stores. Throws `ValueError`. */
export function normalizeBackupSetting(name: BackupSetting, text: string): string {
  return formatBackupValues({ ...UNSET, ...PARSERS[name](text) })[name];
}

/** Throws `ValueError` for a value that only a later release understands: the flag could name another location or key. */
export function overrideBackupValues(
  flags: BackupValues,
  settings: readonly Setting[],
): BackupValues {
  const overrides = settings.map(({ flag, value }) =>
    isKnownBackupSetting(flag) ? PARSERS[flag](value) : {},
  );
  return Object.assign({}, flags, ...overrides) as BackupValues;
}

/** Equal values produce equal strings. */
export function formatBackupValues(
  values: Omit<BackupValues, "url" | "spoolBytes"> & {
    readonly url: Pick<StoreUrl, "text"> | undefined;
  },
): Readonly<Record<BackupSetting, string>> {
  return {
    "backup-to": values.url?.text ?? NONE_VALUE,
    "backup-recipients": values.recipients.join() || NONE_VALUE,
    "backup-retention": formatDuration(values.retentionMs),
    "backup-retention-count": String(values.retentionCount),
    "backup-snapshot-interval": formatDuration(values.snapshotIntervalMs),
    "backup-upload-interval": formatDuration(values.uploadIntervalMs),
  };
}

const UNSET: BackupValues = {
  url: undefined,
  recipients: [],
  retentionMs: 0,
  retentionCount: 0,
  snapshotIntervalMs: 0,
  uploadIntervalMs: 0,
  spoolBytes: 0,
};

/** Names the flag in a `ValueError` of `parse`. */
export function forFlag<T>(name: string, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw error instanceof ValueError ? new ValueError(`--${name}: ${error.message}`) : error;
  }
}

function isNone(text: string): boolean {
  if (text === "") throw new ValueError(`the value is empty; give one, or ${NONE_VALUE}`);
  return text === NONE_VALUE || text === "off";
}

function parseMs(text: string, min: number, max: number, expected: string): number {
  const ms = parseDurationMs(text);
  return ms !== undefined && ms >= min && ms <= max ? ms : refuse(text, expected);
}

function refuse(text: string, expected: string): never {
  throw new ValueError(`must be ${expected}, got ${quoteInput(text)}`);
}
