/** Continuous backup and live restore: the parts of `kvorumctl backup` that run in a member. */
import type { Feature, FeatureHost, RunningFeature } from "../../member/feature.ts";
import { electionTimeoutMs } from "../../member/member-options.ts";
import { backupMetrics } from "./archiver/backup-metrics.ts";
import { BackupService } from "./archiver/backup-service.ts";
import type { BackupDeps } from "../../config/backup-target.ts";
import { SettingsRecorder } from "./archiver/settings-recorder.ts";
import { LiveRestorer } from "./live-restore/live-restorer.ts";
import { RestoreService } from "./live-restore/restore-service.ts";
import { RestoreSpace, walSegmentBytes } from "./live-restore/restore-space.ts";
import { UploadReleaser } from "./live-restore/upload-releaser.ts";
import { backupMethods, type BackupServices } from "./methods.ts";

export interface RunningBackup extends RunningFeature, BackupServices {
  readonly restorer: LiveRestorer;
  readonly restoreSpace: RestoreSpace;
}

export function backupFeature(deps: BackupDeps): Feature<RunningBackup> {
  return {
    attach(host) {
      const recorder = new SettingsRecorder(host);
      const service = new BackupService({ ...host, recorder, deps: { ...host.deps, ...deps } });
      const { restores, restorer, restoreSpace, uploads } = createLiveRestore(host);
      host.core.logArchive.provide({
        retainedAfter: () => service.retainedAfter,
        unarchivedAfter: () => service.unarchivedAfter,
        isArchived: (index) => service.isArchived(index),
      });
      host.core.storeSwitch.provide({
        isStaging: () => restorer.isStaging,
        switchStore: (...commit) => restorer.switchStore(...commit),
      });
      host.peerService.restoreRequests.provide({
        restoreSpace: (totalBytes) => restoreSpace.budget(totalBytes),
      });
      let stopped: Promise<void> | undefined;
      return {
        service,
        restores,
        restorer,
        restoreSpace,
        tick(nowMs) {
          uploads.tick();
          service.tick(nowMs);
          restorer.tick(nowMs, host.space.quotaBytes);
        },
        flush: () => service.flush(),
        stop() {
          stopped = service.stop();
          return restorer.stop();
        },
        close: async () => stopped,
        api: (member) => ({ methods: backupMethods(member, { service, restores }) }),
        metrics: () => {
          const local = host.state.cluster.member(host.opened.identity.memberId);
          const isReadReplica = local?.isReadReplica === true;
          return backupMetrics(service.status(), { isArchiver: service.isArchiver, isReadReplica });
        },
        details() {
          const backup = service.status();
          const backupSettings = recorder.brief;
          return {
            ...((backup.enabled || backup.timeline !== "") && { backup }),
            ...(backupSettings && { backupSettings }),
          };
        },
      };
    },
  };
}

function createLiveRestore(host: FeatureHost) {
  const { settings, deps, opened, core, releases } = host;
  const { transport, driver, checkpointer } = core;
  const parts = { ...host, ...deps.env, memberId: opened.identity.memberId, transport };
  const restoreSpace = new RestoreSpace({
    ...parts,
    dataDirectory: opened.store.dataDirectory,
    isLow: () => deps.disks?.data.isLow === true || deps.disks?.log.isLow === true,
  });
  const restorer = new LiveRestorer({
    ...parts,
    space: restoreSpace,
    electionTimeoutMs: electionTimeoutMs(settings),
    stageStore: () => opened.store.stageStore(),
    isLeader: () => driver.isLeader,
    onFatal: host.stop,
  });
  const restores = new RestoreService({
    ...parts,
    space: restoreSpace,
    restorer,
    canRequeueWaiters: () => releases.lacking("requeue-waiters").length === 0,
    requestBytesMax: settings.requestBytesMax,
  });
  const uploads = new UploadReleaser({
    ...parts,
    wal: opened.wal,
    checkpointer,
    bytesMin: walSegmentBytes(settings) / 8,
    canRelease: (index) => !driver.isInstalling && core.logArchive.methods.isArchived(index),
  });
  return { restores, restorer, restoreSpace, uploads };
}
