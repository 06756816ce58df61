/**
 * A member's metrics, under etcd's names. Values are read from the components that already track them.
 * Anything that is not measured is omitted, because an alert on a constant zero would never fire.
 */
import { AlarmType } from "@kvorum/proto";
import { ETCD_VERSION } from "../base/lib/version.ts";
import { formatId } from "../store/membership/member.ts";
import {
  counter,
  type MetricFamily,
  gauge,
  histogram,
  labels,
} from "../base/metrics/metric-family.ts";
import type { WatchableStore } from "../store/mvcc/watch/watchable-store.ts";
import { NONE } from "../consensus/raft/messages.ts";
import { alarmName } from "../store/state/alarm-store.ts";
import type { MemberCore } from "./member-core.ts";
import type { OpenedMember } from "./open-member.ts";
import type { LeaseExpiry } from "./routines/lease-expiry.ts";
import type { MaintenanceService } from "./services/maintenance-service.ts";
import type { MembershipService } from "./services/membership-service.ts";
import type { LowDiskMonitor } from "./space/low-disk-monitor.ts";
import type { SpaceGuard } from "./space/space-guard.ts";
import type { LeaderTransfer } from "./leader-transfer/leader-transfer.ts";

export interface MetricSources {
  readonly opened: OpenedMember;
  readonly core: MemberCore;
  readonly watches: WatchableStore;
  readonly space: SpaceGuard;
  readonly disk: LowDiskMonitor;
  readonly leaseExpiry: LeaseExpiry;
  readonly leaderTransfer: Pick<LeaderTransfer, "counts">;
  readonly membership: MembershipService;
  readonly lastBackupMs: number | undefined;
  readonly maintenance: MaintenanceService;
}

export function memberMetrics(member: MetricSources): MetricFamily[] {
  return [
    ...identityMetrics(member),
    ...raftMetrics(member),
    ...requestMetrics(member),
    ...writeIdMetrics(member),
    ...storeMetrics(member),
    ...watchMetrics(member),
    ...leaseMetrics(member),
    ...diskMetrics(member),
    gauge(
      "kvorum_last_backup_time_seconds",
      "Unix time when a complete, confirmed snapshot of the cluster was last saved or archived.",
      member.lastBackupMs && Math.floor(member.lastBackupMs / 1000),
    ),
  ];
}

function writeIdMetrics({ core }: MetricSources): MetricFamily[] {
  const { epoch, bytes } = core.state.writeResults;
  return [
    gauge(
      "kvorum_write_ids_enabled",
      "1 if clients can resend writes.",
      Number(epoch !== undefined),
    ),
    gauge(
      "kvorum_write_results_bytes",
      "Size of the results that are kept for resent writes.",
      bytes,
    ),
    counter(
      "kvorum_write_attempts_declined_total",
      "Attempts that this member, as the leader, kept out of the log, by reason: duplicate or expired.",
      Object.entries(core.duplicates.declined).map(([reason, count]) => [
        labels({ reason }),
        count,
      ]),
    ),
  ];
}

function identityMetrics({ opened, membership }: MetricSources): MetricFamily[] {
  const { identity, state } = opened;
  const local = formatId(identity.memberId);
  const minor = state.cluster.version?.replace(/\.\d+$/, "");
  const known = state.cluster.members().map(({ id }) => formatId(id));
  return [
    gauge("etcd_server_id", "Always 1, labeled with this member's ID.", [
      [labels({ server_id: local }), 1],
    ]),
    gauge(
      "etcd_server_version",
      "Always 1, labeled with the etcd version that this member is compatible with.",
      [[labels({ server_version: ETCD_VERSION }), 1]],
    ),
    gauge(
      "etcd_cluster_version",
      "Always 1, labeled with the cluster version.",
      minor === undefined ? [] : [[labels({ cluster_version: minor }), 1]],
    ),
    gauge(
      "etcd_network_known_peers",
      "1 for each cluster member known to this member, including itself.",
      known.map((id) => [labels({ Local: local, Remote: id }), 1]),
    ),
    gauge(
      "etcd_debugging_auth_revision",
      "Revision of users, roles and permissions.",
      state.auth.revision,
    ),
    counter(
      "etcd_server_learner_promote_successes",
      "Learners promoted by this member as the leader.",
      membership.promotedTotal,
    ),
  ];
}

function raftMetrics({ opened, core, leaderTransfer }: MetricSources): MetricFamily[] {
  const { state, identity } = opened;
  const { driver } = core;
  const isLearner = state.cluster.member(identity.memberId)?.isLearner ?? false;
  return [
    gauge(
      "etcd_server_has_leader",
      "1 if a leader is known, 0 otherwise.",
      Number(driver.leader !== NONE),
    ),
    gauge(
      "etcd_server_is_leader",
      "1 if this member is the leader, 0 otherwise.",
      Number(driver.isLeader),
    ),
    gauge(
      "etcd_server_is_learner",
      "1 if this member is a learner, 0 otherwise.",
      Number(isLearner),
    ),
    counter(
      "etcd_server_leader_changes_seen_total",
      "Leader changes observed by this member.",
      driver.leaderChanges,
    ),
    counter(
      "kvorum_leader_handovers_total",
      "Leader transfers initiated by this member, by reason.",
      Object.entries(leaderTransfer.counts).map(([reason, count]) => [labels({ reason }), count]),
    ),
    counter(
      "etcd_server_heartbeat_send_failures_total",
      "Heartbeats that this member, as the leader, sent more than one interval late.",
      driver.lateHeartbeats,
    ),
    gauge(
      "etcd_server_proposals_committed_total",
      "Index of the last entry known to be committed.",
      driver.basicStatus().commit,
    ),
    gauge(
      "etcd_server_proposals_applied_total",
      "Index of the last entry applied on this member.",
      state.applied.index,
    ),
    gauge(
      "etcd_server_snapshot_apply_in_progress_total",
      "1 while a snapshot from the leader is being installed.",
      Number(driver.isInstalling),
    ),
  ];
}

function requestMetrics({ opened, core }: MetricSources): MetricFamily[] {
  const { applyQueue, proposals, reads } = core;
  const alarms = opened.state.alarms.list(AlarmType.NONE);
  return [
    gauge(
      "etcd_server_proposals_pending",
      "Proposals waiting to be committed and applied.",
      proposals.pendingCount,
    ),
    counter(
      "etcd_server_proposals_failed_total",
      "Proposals that timed out before they were applied.",
      proposals.failedTotal,
    ),
    counter(
      "etcd_server_slow_apply_total",
      "Apply stalls caused by the disk or by a large range deletion.",
      applyQueue.slowTotal,
    ),
    counter(
      "etcd_server_slow_read_indexes_total",
      "ReadIndex requests that were repeated because the response was over 500 ms late.",
      reads.slowTotal,
    ),
    counter(
      "etcd_server_read_indexes_failed_total",
      "ReadIndex requests lost in a leader change and retried with the next leader.",
      reads.lostTotal,
    ),
    gauge(
      "etcd_debugging_server_alarms",
      "1 for each active alarm.",
      alarms.map(({ memberID, alarm }) => [
        labels({ server_id: formatId(memberID), alarm_type: alarmName(alarm) }),
        1,
      ]),
    ),
  ];
}

function storeMetrics({ opened }: MetricSources): MetricFamily[] {
  const { store } = opened.state;
  const { puts, putBytes, deletes, ranges, txns } = store.counts;
  return [
    counter("etcd_mvcc_put_total", "Puts applied on this member.", puts),
    counter("etcd_mvcc_delete_total", "Deletes applied on this member.", deletes),
    counter("etcd_mvcc_range_total", "Range reads served by this member.", ranges),
    counter("etcd_mvcc_txn_total", "Client transactions executed on this member.", txns),
    gauge("etcd_debugging_mvcc_keys_total", "Number of live keys.", store.keysTotal),
    gauge(
      "etcd_debugging_mvcc_total_put_size_in_bytes",
      "Total bytes of keys and values put on this member.",
      putBytes,
    ),
    gauge(
      "etcd_debugging_mvcc_current_revision",
      "The current revision of the store.",
      store.currentRevision,
    ),
    gauge(
      "etcd_debugging_mvcc_compact_revision",
      "Revision of the last compaction, or -1 if there has been none.",
      store.compactRevision,
    ),
    gauge(
      "kvorum_damaged_records",
      "Corrupt records that have been detected and not yet compacted away.",
      store.corruptRecords.size,
    ),
    counter(
      "etcd_debugging_mvcc_db_compaction_keys_total",
      "Revisions removed by compaction.",
      store.removedTotal,
    ),
    gauge(
      "etcd_debugging_mvcc_db_compaction_last",
      "Unix time of the last compaction, or 0 if there has been none since startup.",
      Math.floor(store.compactedAtMs / 1000),
    ),
  ];
}

function watchMetrics({ watches }: MetricSources): MetricFamily[] {
  const { streams, watchers, slowWatchers } = watches.counts;
  return [
    gauge("etcd_debugging_mvcc_watch_stream_total", "Open watch streams.", streams),
    gauge("etcd_debugging_mvcc_watcher_total", "Watchers.", watchers),
    gauge(
      "etcd_debugging_mvcc_slow_watcher_total",
      "Watchers that are lagging behind the current revision.",
      slowWatchers,
    ),
    counter("etcd_debugging_mvcc_events_total", "Events sent to watchers.", watches.eventsTotal),
    gauge(
      "kvorum_watch_cached_bytes",
      "Memory of the events of large revisions that wait to be sent.",
      watches.cachedBytes,
    ),
    counter(
      "kvorum_watchers_oversized_total",
      "Watchers canceled because the events of one revision did not fit in a message.",
      watches.oversizedTotal,
    ),
  ];
}

function leaseMetrics({ opened, leaseExpiry }: MetricSources): MetricFamily[] {
  const { granted, renewed, revoked } = opened.state.lessor.counts;
  return [
    counter("etcd_debugging_lease_granted_total", "Leases granted.", granted),
    counter("etcd_debugging_lease_revoked_total", "Leases revoked.", revoked),
    counter(
      "etcd_debugging_lease_renewed_total",
      "Lease renewals handled by this member as the leader.",
      renewed,
    ),
    counter(
      "etcd_debugging_server_lease_expired_total",
      "Expired leases revoked by this member as the leader.",
      leaseExpiry.expiredTotal,
    ),
  ];
}

function diskMetrics(member: MetricSources): MetricFamily[] {
  const { opened, space, disk, maintenance } = member;
  const { quotaBytes, reportedSizes } = space;
  const { measurements } = opened;
  return [
    gauge(
      "etcd_mvcc_db_total_size_in_bytes",
      "Size of the store on disk in bytes, measured every second while it changes.",
      reportedSizes.dbSize,
    ),
    gauge(
      "etcd_mvcc_db_total_size_in_use_in_bytes",
      "Size of live data in the store in bytes. The quota applies to this value.",
      reportedSizes.dbSizeInUse,
    ),
    gauge(
      "kvorum_db_hourly_growth_in_bytes",
      "Typical hourly growth of the store over the last day. Available six hours after startup.",
      space.growth.bytes,
    ),
    // Without a quota there is no limit to report.
    gauge(
      "etcd_server_quota_backend_bytes",
      "The quota on live data, in bytes.",
      quotaBytes || undefined,
    ),
    gauge(
      "kvorum_quota_warning_percent",
      "Threshold of the last quota warning: 75 or 90 percent, or 0 for none.",
      quotaBytes === 0 ? undefined : space.warningPercent,
    ),
    // Some file systems do not report free space.
    gauge(
      "kvorum_disk_free_bytes",
      "Free disk space in bytes. If the WAL is on a separate disk, the lower of the two.",
      disk.freeBytes,
    ),
    gauge(
      "kvorum_disk_short",
      "1 while this member is too low on disk space to accept new data.",
      Number(disk.isLow),
    ),
    gauge(
      "etcd_disk_wal_write_bytes_total",
      "Bytes written to the write-ahead log.",
      measurements.walBytes,
    ),
    histogram(
      "etcd_disk_wal_fsync_duration_seconds",
      "Latency of a durable WAL write, including both write and sync.",
      measurements.walSync,
    ),
    histogram(
      "etcd_disk_backend_commit_duration_seconds",
      "Duration of a store checkpoint. Requests do not wait for checkpoints.",
      measurements.checkpoint,
    ),
    gauge(
      "etcd_disk_defrag_inflight",
      "1 while the store is being defragmented. Defragmentation does not block requests.",
      Number(maintenance.isDefragmenting),
    ),
    ...maintenanceMetrics(opened),
  ];
}

function maintenanceMetrics({ measurements }: OpenedMember): MetricFamily[] {
  return [
    histogram(
      "etcd_disk_backend_defrag_duration_seconds",
      "Duration of a defragmentation.",
      measurements.defragment,
    ),
    histogram(
      "etcd_disk_backend_snapshot_duration_seconds",
      "Time taken to stream a snapshot to a client.",
      measurements.saveSnapshot,
    ),
    histogram(
      "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds",
      "Duration of a compaction, which runs in the background.",
      measurements.compactionMs,
    ),
    histogram("etcd_mvcc_hash_duration_seconds", "Duration of a Hash request.", measurements.hash),
    histogram(
      "etcd_mvcc_hash_rev_duration_seconds",
      "Duration of a HashKV request.",
      measurements.hashKv,
    ),
    histogram(
      "etcd_snap_db_save_total_duration_seconds",
      "Time taken to receive and persist a snapshot from the leader.",
      measurements.receiveSnapshot,
    ),
  ];
}
