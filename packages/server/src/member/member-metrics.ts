/**
 * A member's metrics, under etcd's names. The values are read from the parts that keep them anyway. Values
 * that are not measured have no metric, because an alert on a made-up zero never fires.
 */
import { AlarmType } from "@kvorum/proto";
import { ETCD_VERSION } from "../lib/version.ts";
import { formatId } from "../membership/member.ts";
import { counter, type Family, gauge, histogram, labels } from "../metrics/family.ts";
import type { WatchableStore } from "../mvcc/watch/watchable-store.ts";
import { NONE } from "../raft/messages.ts";
import type { MemberCore } from "./member-core.ts";
import type { OpenedMember } from "./open-member.ts";
import type { LeaseExpiry } from "./routines/lease-expiry.ts";
import type { MaintenanceService } from "./services/maintenance-service.ts";
import type { MembershipService } from "./services/membership-service.ts";
import type { ShortDisk } from "./space/short-disk.ts";
import type { SpaceGuard } from "./space/space-guard.ts";
import type { Succession } from "./succession/succession.ts";

export interface MeteredMember {
  readonly opened: OpenedMember;
  readonly core: MemberCore;
  readonly watches: WatchableStore;
  readonly space: SpaceGuard;
  readonly disk: ShortDisk;
  readonly leaseExpiry: LeaseExpiry;
  readonly succession: Pick<Succession, "counts">;
  readonly membership: MembershipService;
  readonly maintenance: MaintenanceService;
}

export function memberMetrics(member: MeteredMember): Family[] {
  return [
    ...identityMetrics(member),
    ...raftMetrics(member),
    ...requestMetrics(member),
    ...storeMetrics(member),
    ...watchMetrics(member),
    ...leaseMetrics(member),
    ...diskMetrics(member),
  ];
}

function identityMetrics({ opened, membership }: MeteredMember): Family[] {
  const { identity, state } = opened;
  const local = formatId(identity.memberId);
  const minor = state.cluster.version?.replace(/\.\d+$/, "");
  const known = state.cluster.members().map(({ id }) => formatId(id));
  return [
    gauge("etcd_server_id", "1 with the id of this member.", [[labels({ server_id: local }), 1]]),
    gauge(
      "etcd_server_version",
      "1 with the version of etcd that this member is compatible with.",
      [[labels({ server_version: ETCD_VERSION }), 1]],
    ),
    gauge(
      "etcd_cluster_version",
      "1 with the version that all members speak.",
      minor === undefined ? [] : [[labels({ cluster_version: minor }), 1]],
    ),
    gauge(
      "etcd_network_known_peers",
      "1 for each member of the cluster that this one knows, itself included.",
      known.map((id) => [labels({ Local: local, Remote: id }), 1]),
    ),
    gauge(
      "etcd_debugging_auth_revision",
      "Revision of users, roles and permissions.",
      state.auth.revision,
    ),
    counter(
      "etcd_server_learner_promote_successes",
      "Learners that this member has promoted as the leader.",
      membership.promotedTotal,
    ),
  ];
}

function raftMetrics({ opened, core, succession }: MeteredMember): Family[] {
  const { state, identity } = opened;
  const { driver } = core;
  const isLearner = state.cluster.member(identity.memberId)?.isLearner ?? false;
  return [
    gauge(
      "etcd_server_has_leader",
      "1 while a leader is known, 0 without one.",
      Number(driver.leader !== NONE),
    ),
    gauge("etcd_server_is_leader", "1 while this member leads.", Number(driver.isLeader)),
    gauge("etcd_server_is_learner", "1 while this member is a learner.", Number(isLearner)),
    counter(
      "etcd_server_leader_changes_seen_total",
      "Leaders that have become known.",
      driver.leaderChanges,
    ),
    counter(
      "kvorum_leader_handovers_total",
      "How often this member, as the leader, has asked another one to lead, by reason.",
      Object.entries(succession.counts).map(([reason, count]) => [labels({ reason }), count]),
    ),
    counter(
      "etcd_server_heartbeat_send_failures_total",
      "Heartbeats that this member, as the leader, has sent more than an interval late.",
      driver.lateHeartbeats,
    ),
    gauge(
      "etcd_server_proposals_committed_total",
      "Index of the last entry that is known to be committed.",
      driver.basicStatus().commit,
    ),
    gauge(
      "etcd_server_proposals_applied_total",
      "Index of the last entry that is applied here.",
      state.applied.index,
    ),
    gauge(
      "etcd_server_snapshot_apply_in_progress_total",
      "1 while a snapshot of the leader takes the place of the state.",
      Number(driver.isInstalling),
    ),
  ];
}

function requestMetrics({ opened, core }: MeteredMember): Family[] {
  const { applyQueue, proposals, reads } = core;
  const alarms = opened.state.alarms.list(AlarmType.NONE);
  return [
    gauge(
      "etcd_server_proposals_pending",
      "Changes that wait to be committed and applied.",
      proposals.pendingCount,
    ),
    counter(
      "etcd_server_proposals_failed_total",
      "Changes that timed out before they were applied.",
      proposals.failedTotal,
    ),
    counter(
      "etcd_server_slow_apply_total",
      "Long pauses in applying, caused by the disk or by a deletion of many keys.",
      applyQueue.slowTotal,
    ),
    counter(
      "etcd_server_slow_read_indexes_total",
      "Read index requests that had no answer within 500 ms.",
      reads.slowTotal,
    ),
    counter(
      "etcd_server_read_indexes_failed_total",
      "Read index requests that were lost with their leader and repeated at the next.",
      reads.lostTotal,
    ),
    gauge(
      "etcd_debugging_server_alarms",
      "1 for each alarm that is raised.",
      alarms.map(({ memberID, alarm }) => [
        labels({ server_id: formatId(memberID), alarm_type: alarmName(alarm) }),
        1,
      ]),
    ),
  ];
}

function alarmName(alarm: AlarmType): string {
  return Object.entries(AlarmType).find(([, type]) => type === alarm)?.[0] ?? String(alarm);
}

function storeMetrics({ opened }: MeteredMember): Family[] {
  const { store } = opened.state;
  const { puts, putBytes, deletes, ranges, txns } = store.counts;
  return [
    counter("etcd_mvcc_put_total", "Puts applied here.", puts),
    counter("etcd_mvcc_delete_total", "Deletions applied here.", deletes),
    counter("etcd_mvcc_range_total", "Ranges read here.", ranges),
    counter("etcd_mvcc_txn_total", "Transactions of clients carried out here.", txns),
    gauge("etcd_debugging_mvcc_keys_total", "Keys that exist.", store.keysTotal),
    gauge(
      "etcd_debugging_mvcc_total_put_size_in_bytes",
      "Bytes of the keys and values put here.",
      putBytes,
    ),
    gauge("etcd_debugging_mvcc_current_revision", "The newest revision.", store.currentRevision),
    gauge(
      "etcd_debugging_mvcc_compact_revision",
      "Revision of the last compaction, -1 before the first.",
      store.compactRevision,
    ),
    gauge(
      "kvorum_damaged_records",
      "Records found to be damaged that no compaction has removed yet.",
      store.damaged.size,
    ),
    counter(
      "etcd_debugging_mvcc_db_compaction_keys_total",
      "Revisions that compactions have removed.",
      store.removedTotal,
    ),
    gauge(
      "etcd_debugging_mvcc_db_compaction_last",
      "Unix time of the last compaction, 0 if there was none since the start.",
      Math.floor(store.compactedAtMs / 1000),
    ),
  ];
}

function watchMetrics({ watches }: MeteredMember): Family[] {
  const { streams, watchers, slowWatchers } = watches.counts;
  return [
    gauge("etcd_debugging_mvcc_watch_stream_total", "Open watch streams.", streams),
    gauge("etcd_debugging_mvcc_watcher_total", "Watchers.", watchers),
    gauge("etcd_debugging_mvcc_slow_watcher_total", "Watchers that are behind.", slowWatchers),
    counter("etcd_debugging_mvcc_events_total", "Events sent to watchers.", watches.eventsTotal),
  ];
}

function leaseMetrics({ opened, leaseExpiry }: MeteredMember): Family[] {
  const { granted, renewed, revoked } = opened.state.lessor.counts;
  return [
    counter("etcd_debugging_lease_granted_total", "Leases granted.", granted),
    counter("etcd_debugging_lease_revoked_total", "Leases revoked.", revoked),
    counter(
      "etcd_debugging_lease_renewed_total",
      "Leases kept alive by this member as the leader.",
      renewed,
    ),
    counter(
      "etcd_debugging_server_lease_expired_total",
      "Expired leases that this member has revoked as the leader.",
      leaseExpiry.expiredTotal,
    ),
  ];
}

function diskMetrics(member: MeteredMember): Family[] {
  const { opened, space, disk, maintenance } = member;
  const { quotaBytes } = space;
  const { measurements } = opened;
  const growth = space.growth.bytes;
  const { freeBytes } = disk;
  return [
    gauge(
      "etcd_mvcc_db_total_size_in_bytes",
      "Bytes of the store on disk, measured every second.",
      space.sizeBytes,
    ),
    gauge(
      "etcd_mvcc_db_total_size_in_use_in_bytes",
      "Bytes of the store that live data takes. The quota applies to these.",
      space.sizeInUseBytes,
    ),
    gauge(
      "kvorum_db_hourly_growth_in_bytes",
      "Growth of the store in a usual hour of the last day, known six hours after the start.",
      growth === undefined ? [] : [[labels({}), growth]],
    ),
    // Without a quota there is no limit to report.
    gauge(
      "etcd_server_quota_backend_bytes",
      "Bytes that live data may take.",
      quotaBytes === 0 ? [] : [[labels({}), quotaBytes]],
    ),
    gauge(
      "kvorum_quota_warning_percent",
      "The last warning about the quota: 75 or 90 percent are used, or 0 for none.",
      quotaBytes === 0 ? [] : [[labels({}), space.warningPercent]],
    ),
    // Some file systems do not tell.
    gauge(
      "kvorum_disk_free_bytes",
      "Bytes left on the disk; if the log has a disk of its own, on the fuller one.",
      freeBytes === undefined ? [] : [[labels({}), freeBytes]],
    ),
    gauge(
      "kvorum_disk_short",
      "1 while so little is left on the disk that this member should take nothing new.",
      Number(disk.isShort),
    ),
    gauge(
      "etcd_disk_wal_write_bytes_total",
      "Bytes written to the write-ahead log.",
      measurements.walBytes,
    ),
    histogram(
      "etcd_disk_wal_fsync_duration_seconds",
      "Time of a durable write to the write-ahead log, write and sync together.",
      measurements.walSync,
    ),
    histogram(
      "etcd_disk_backend_commit_duration_seconds",
      "Time of a checkpoint of the store. No request waits for it.",
      measurements.checkpoint,
    ),
    gauge(
      "etcd_disk_defrag_inflight",
      "1 while the store is defragmented, which blocks nobody.",
      Number(maintenance.isDefragmenting),
    ),
    ...maintenanceMetrics(opened),
  ];
}

function maintenanceMetrics({ measurements }: OpenedMember): Family[] {
  const { backupAtMs } = measurements;
  return [
    gauge(
      "kvorum_last_backup_time_seconds",
      "Unix time when a client last fetched a whole snapshot here, since the start.",
      backupAtMs === undefined ? [] : [[labels({}), Math.floor(backupAtMs / 1000)]],
    ),
    histogram(
      "etcd_disk_backend_defrag_duration_seconds",
      "Time of a defragmentation.",
      measurements.defragment,
    ),
    histogram(
      "etcd_disk_backend_snapshot_duration_seconds",
      "Time in which a client has fetched a snapshot.",
      measurements.backup,
    ),
    histogram("etcd_mvcc_hash_duration_seconds", "Time of a Hash.", measurements.hash),
    histogram("etcd_mvcc_hash_rev_duration_seconds", "Time of a HashKV.", measurements.hashKv),
    histogram(
      "etcd_snap_db_save_total_duration_seconds",
      "Time in which a snapshot of the leader was received and made durable.",
      measurements.receiveSnapshot,
    ),
  ];
}
