/** Changes cluster-wide settings, and lists them alongside this member's own flag values. */
import {
  BACKUP_SETTINGS,
  CLUSTER_SETTINGS,
  isBackupSetting,
  type SettingsChangeRequest,
  SettingsChangeResponse,
  SettingsListResponse,
  SettingState,
} from "@kvorum/proto";
import type { Clock, Log } from "../../base/env/env.ts";
import { withTimeout } from "../../base/env/with-timeout.ts";
import { toError } from "../../base/lib/error-code.ts";
import { failedPrecondition } from "../../base/lib/status-errors.ts";
import { checkAccess } from "../../store/archive/check-archive.ts";
import type { BackupSource, BackupTarget } from "../../config/backup-target.ts";
import { formatBackupValues, overrideBackupValues } from "../../config/backup-values.ts";
import type { GetCaller } from "../../store/auth/caller.ts";
import { type BackupStore, withChange } from "../../store/state/backup-store.ts";
import { MEMBER_SETTINGS_PREFIX, SHARED_NAME_PREFIX } from "../../store/state/cluster-settings.ts";
import { isTrafficRule } from "../../store/state/traffic-rules.ts";
import type { ServiceOptions } from "../../member/services/service-options.ts";
import { checkChange } from "./check-change.ts";
import { type SettingValues, formatSettings } from "../../store/state/setting-values.ts";

export interface SettingsServiceOptions extends ServiceOptions, BackupChangeDeps {
  readonly flags: SettingValues;
}

interface BackupChangeDeps {
  readonly backupSource: BackupSource | undefined;
  readonly clock: Clock;
  readonly memberId: bigint;
}

/** Shorter than kvorumctl's default timeout, so that the operator gets the reason. */
const WAIT_MS = 4_000;

/**
 * Rejects a change of the location or the recipients with which this member could not archive. Other settings are not
 * tested, so that they can be changed during an outage.
 */
async function checkBackupChange(
  change: SettingsChangeRequest,
  backup: BackupStore,
  { backupSource: source, clock, memberId }: BackupChangeDeps,
): Promise<void> {
  const names = [...change.set.map(({ flag }) => flag), ...change.unset];
  const isTested = names.includes("backup-to") || names.includes("backup-recipients");
  if (!isTested || source === undefined) return;
  let target: BackupTarget | undefined;
  try {
    const values = overrideBackupValues(source.flags, withChange(backup.record.settings, change));
    const { url } = values;
    if (url === undefined) return;
    target = await source.open({ ...values, url });
    await withTimeout(clock, WAIT_MS, checkAccess(target, backup, memberId), () => {
      throw new Error(
        `${url.text} did not respond in ${WAIT_MS / 1000}s; check the URL and the network`,
      );
    });
  } catch (error) {
    const reason = `the settings are unchanged, because this member cannot archive with them: ${toError(error).message}`;
    throw failedPrecondition(reason);
  } finally {
    target?.store.close();
  }
}

export class SettingsService {
  readonly #options: SettingsServiceOptions;

  constructor(options: SettingsServiceOptions) {
    this.#options = options;
  }

  /** The cluster-wide overrides, keyed by setting name, without traffic rules and those of continuous backup. */
  get clusterValues(): Readonly<Record<string, string>> {
    const { rawValues } = this.#options.state.settings;
    return Object.fromEntries(
      [...rawValues].filter(
        ([name]) =>
          !isTrafficRule(name) &&
          !name.startsWith(MEMBER_SETTINGS_PREFIX) &&
          !name.startsWith(SHARED_NAME_PREFIX),
      ),
    );
  }

  /** Logs one line listing the flags that cluster settings override. */
  logOverriddenFlags(log: Log): void {
    const local = formatSettings(this.#options.flags);
    const overridden = [...this.#options.state.settings.rawValues].filter(
      ([name, text]) => local.has(name) && local.get(name) !== text,
    );
    if (overridden.length === 0) return;
    const fields = overridden.map(([name, text]) => [name, `${text}, not ${local.get(name)}`]);
    log.info("cluster settings override this member's flags", Object.fromEntries(fields));
  }

  /** Requires the root role, which is checked when the entry is applied. */
  async change(
    request: SettingsChangeRequest,
    getCaller: GetCaller,
  ): Promise<SettingsChangeResponse> {
    const { state, proposals, reads } = this.#options;
    await reads.wait();
    const change = checkChange(request, state.settings.rawValues);
    await checkBackupChange(change, state.backup, this.#options);
    const { header } = await proposals.submit("settingsChange", change, getCaller());
    return SettingsChangeResponse.create({ header });
  }

  async list(): Promise<SettingsListResponse> {
    const { state, reads, flags, backupSource } = this.#options;
    await reads.wait();
    const backupFlags = backupSource && formatBackupValues(backupSource.flags);
    const flagValues = new Map([...formatSettings(flags), ...Object.entries(backupFlags ?? {})]);
    const settings = [...CLUSTER_SETTINGS, ...BACKUP_SETTINGS].map((name) => {
      const cluster = isBackupSetting(name)
        ? (state.backup.record.settings.find(({ flag }) => flag === name)?.value ?? "")
        : (state.settings.rawValues.get(name) ?? "");
      return SettingState.create({ name, cluster, own: flagValues.get(name) ?? "" });
    });
    return SettingsListResponse.create({ settings });
  }
}
