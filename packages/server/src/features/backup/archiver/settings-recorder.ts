/** Writes the archiver's settings to the log, and reads them for the advice to resume a backup. */
import type { RecordedBackupSettings, Setting } from "@kvorum/proto";
import {
  adviseResume,
  formatResumeCaveat,
  formatResumeCommand,
  RESUME_CONDITION,
} from "@kvorum/proto/text";
import { MEMBER } from "../../../store/auth/caller.ts";
import type { FeatureHost } from "../../../member/feature.ts";
import {
  isRecorded,
  readRecordedSettings,
  toBriefSettings,
  toRecordChange,
} from "../../../store/state/recorded-backup-settings.ts";
import { type BackupTarget, getTargetSettings } from "../../../config/backup-target.ts";
import { RetryingTask } from "./retrying-task.ts";

export class SettingsRecorder {
  readonly #host: FeatureHost;
  readonly #task: RetryingTask;

  constructor(host: FeatureHost) {
    this.#host = host;
    this.#task = new RetryingTask({ name: "record the backup's settings", ...host.deps.env });
  }

  get settings(): Setting[] {
    return Object.entries(this.#recorded ?? {}).map(([flag, value]) => ({ flag, value }));
  }

  /** The recorded settings, as far as they fit into response metadata. */
  get brief(): RecordedBackupSettings | undefined {
    const recorded = this.#recorded;
    return recorded && toBriefSettings(recorded);
  }

  /** The remedy for a cluster without continuous backup. */
  get remedy(): string {
    if (this.#host.opened.state.backup.lineage === "") {
      return "run `kvorumctl config set backup-to URL`, or start the members with --backup-to";
    }
    const advice = adviseResume(this.brief);
    return `run \`${formatResumeCommand(advice)}\` ${RESUME_CONDITION}${formatResumeCaveat(advice)}`;
  }

  /** Returns the settings for the survivor of a rescue, which may lack flags that the last archiver had. */
  getInherited(target: BackupTarget): RecordedBackupSettings {
    const { settings } = this.#host.opened.state.backup.record;
    const shared = Object.fromEntries(settings.map(({ flag, value }) => [flag, value]));
    return toBriefSettings({ ...getTargetSettings(target), ...this.#recorded, ...shared });
  }

  /** Call only once the archive has accepted the target, so that a member without recipients cannot erase them. */
  record(target: BackupTarget): void {
    const { opened, core } = this.#host;
    const settings = getTargetSettings(target);
    if (isRecorded(opened.state.settings.rawValues, settings)) return;
    if (opened.state.backup.isLocal) return;
    this.#task.run(async () => {
      await core.proposals.submit("settingsChange", toRecordChange(settings), MEMBER);
    });
  }

  stop(): Promise<void> {
    return this.#task.stop();
  }

  get #recorded(): RecordedBackupSettings | undefined {
    const { deps, opened } = this.#host;
    // A rehearsal must not advise writing to the original's archive.
    return deps.isRehearsal === true
      ? undefined
      : readRecordedSettings(opened.state.settings.rawValues);
  }
}
