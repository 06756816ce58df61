import { BACKUP_INTERVAL_LIMITS } from "@kvorum/proto";
import { formatDurationMs } from "@kvorum/proto/go";
import { parseRecipients } from "../backup/format/recipients.ts";
import { ValueError } from "../lib/value-error.ts";
import { parseStoreUrl, type StoreUrl } from "../backup/store/store-url.ts";
import type { FlagSet } from "./flags/flag-set.ts";

export interface BackupSettings {
  /** Undefined without `--backup-to`. The other flags still apply if the cluster sets a location. */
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

const { snapshotMsMin, uploadMsMin, uploadMsMax } = BACKUP_INTERVAL_LIMITS;

/** Throws `ValueError`. */
export function backupSettings(flags: FlagSet): BackupSettings {
  const url = flags.get("backup-to", "string");
  const recipients = forFlag("backup-recipients", () =>
    parseRecipients(flags.get("backup-recipients", "strings")),
  );
  const retentionMs = flags.get("backup-retention", "duration");
  const snapshotIntervalMs = flags.get("backup-snapshot-interval", "duration");
  if (retentionMs < 0) {
    throw new ValueError(
      `--backup-retention must be >=0 (set to ${formatDurationMs(retentionMs)})`,
    );
  }
  if (snapshotIntervalMs < snapshotMsMin) {
    const value = formatDurationMs(snapshotIntervalMs);
    throw new ValueError(`--backup-snapshot-interval must be at least 1s (set to ${value})`);
  }
  const uploadIntervalMs = flags.get("backup-upload-interval", "duration");
  if (uploadIntervalMs < uploadMsMin || uploadIntervalMs > uploadMsMax) {
    const value = formatDurationMs(uploadIntervalMs);
    throw new ValueError(`--backup-upload-interval must be between 100ms and 1h (set to ${value})`);
  }
  return {
    url: url === "" ? undefined : forFlag("backup-to", () => parseStoreUrl(url)),
    recipients,
    retentionMs,
    retentionCount: flags.get("backup-retention-count", "uint"),
    snapshotIntervalMs,
    uploadIntervalMs,
    spoolBytes: flags.get("backup-spool-bytes", "uint"),
  };
}

function forFlag<T>(name: string, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw error instanceof ValueError ? new ValueError(`--${name}: ${error.message}`) : error;
  }
}
