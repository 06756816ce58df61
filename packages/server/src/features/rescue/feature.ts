/** A member's part in a rescue: `--force-new-cluster`, and the fence that stops the side that a rescue left behind. */
import type { BackupDeps } from "../../config/backup-target.ts";
import type { Feature, FeatureHost, RunningFeature } from "../../member/feature.ts";
import {
  electionTimeoutMs,
  type Identity,
  type MemberDeps,
  type MemberSettings,
} from "../../member/member-options.ts";
import type { RescueReply, RescueReport } from "../../store/membership/rescue.ts";
import { NONE } from "../../consensus/raft/messages.ts";
import { saveAutoJoinRecord } from "./auto-join-record.ts";
import { checkNotFenced, FENCED } from "../../member/bootstrap/fence.ts";
import {
  checkRescueIsWhole,
  forceNewCluster,
  forceOnce,
  loadRescueRecord,
} from "./force-new-cluster.ts";
import { PendingRemovals } from "./pending-removals.ts";
import { saveArchiveFlag } from "./recorded-archive.ts";
import { RescueMonitor } from "./rescue-monitor.ts";
import { NO_RESCUES, type RescueRecord } from "./rescue-record.ts";

export interface RescueDeps {
  /** Sends a report to a peer URL, and never rejects. If unset, the member does not detect rescues. */
  readonly exchangeRescueReports?: (
    identity: Identity & { readonly originId: () => bigint | undefined },
    url: string,
    report: RescueReport,
  ) => Promise<RescueReply>;
}

export interface RunningRescue extends RunningFeature {
  readonly monitor: RescueMonitor;
}

export function rescueFeature(
  settings: MemberSettings,
  deps: MemberDeps & BackupDeps & RescueDeps,
): Feature<RunningRescue> {
  const { env } = deps;
  let record = NO_RESCUES;
  return {
    checkRestart: (dataDirectory) => checkNotFenced(env.fs, dataDirectory),
    async open({ identity, state, store, wal, stableLog, isFirstStart, wasLogEmpty }) {
      const dataDir = store.dataDirectory;
      const member = { identity, state, log: { wal, stableLog }, env, dataDir };
      const { fetchMembership } = deps.bootstrap;
      await forceOnce({
        env,
        isRequested: settings.forceNewCluster === true,
        directory: `${dataDir}/member`,
        // A new cluster has no members to remove. The flag is recorded anyway, so that the next start ignores it.
        force: async () => {
          if (!wasLogEmpty) await forceNewCluster({ ...member, fetchMembership });
        },
      });
      if (!isFirstStart) {
        await checkRescueIsWhole(member);
        record = await loadRescueRecord(member);
      }
      await saveAutoJoinRecord(env.fs, dataDir, settings);
      await saveArchiveFlag(env.fs, dataDir, deps.backupSource?.flags.url?.text ?? "");
    },
    attach(host) {
      const monitor = createMonitor(host, deps, record);
      host.peerService.removalPolicy.provide({
        isExcluded: (id) => monitor.isExcluded(id),
        // A peer also reports a removal after it was rescued, in which case the monitor decides what happens.
        checkRemoval(reporterId, handle) {
          if (!monitor.isEnabled) return handle(true);
          void monitor.confirmRemoval(reporterId).then((isConfirmed) => {
            if (!monitor.isFenced) handle(isConfirmed);
          });
        },
      });
      host.health.haltSource.provide({
        haltFault: () =>
          monitor.isFenced ? { kind: "fenced", message: FENCED.message } : undefined,
      });
      return {
        monitor,
        start: () => monitor.start(),
        stop: () => monitor.stop(),
        details: () => ({ rescue: monitor.details }),
      };
    },
  };
}

/**
 * A fenced member leaves Raft, so it neither votes nor acknowledges entries, and its
 * leases and compactions no longer change its data. If it already serves clients, it keeps serving its status and
 * serializable reads. Otherwise it could never become ready, so it stops.
 */
function createMonitor(
  { settings, deps, opened, core, ready, halt, stop }: FeatureHost,
  { exchangeRescueReports: exchange }: RescueDeps,
  record: RescueRecord,
): RescueMonitor {
  const { driver, transport } = core;
  const identity = { ...opened.identity, originId: () => opened.state.cluster.originId };
  const removals = new PendingRemovals(opened.stableLog);
  let isReady = false;
  void ready.then(() => (isReady = true));
  return new RescueMonitor({
    memberId: identity.memberId,
    name: settings.name,
    dataDir: opened.store.dataDirectory,
    record,
    electionTimeoutMs: electionTimeoutMs(settings),
    cluster: () => opened.state.cluster,
    leaving: () => removals.after(opened.state.applied.index),
    transport,
    leaderSinceMs: () => (driver.leader === NONE ? undefined : driver.leaderKnownMs),
    isCaughtUp: () => isReady,
    exchange: exchange && ((url, report) => exchange(identity, url, report)),
    halt: () => halt(FENCED),
    onFenced: () => {
      if (!isReady) stop();
    },
    env: deps.env,
  });
}
