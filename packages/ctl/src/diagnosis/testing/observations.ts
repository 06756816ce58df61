/** Test fixtures: observations of a healthy three-member cluster, with overrides. */
import { type CatchUp, type MemberHealth, ResponseHeader, StatusResponse } from "@kvorum/proto";
import {
  type ClusterState,
  type DeepObservations,
  type MemberState,
  type Observation,
  valueOf,
} from "../observations.ts";
import { Metrics } from "../metrics.ts";

export const NOW: number = Date.parse("2026-12-21T12:00:00Z");
const [MIB, GIB] = [1 << 20, 2 ** 30];

export const HEALTHY: MemberHealth = { faults: [], alarms: [], corruptRecords: 0 };

/** A leader's transfer to m2, which is halfway through its snapshot. */
export const CATCH_UP: CatchUp = {
  id: "2",
  snapshot: { sentBytes: 50e6, totalBytes: 100e6 },
  snapshots: 1,
  entries: 12_000,
  logBytes: 10e6,
  bytesPerSecond: 4e6,
  writeBytesPerSecond: 1e6,
  retainedBytes: 5e6,
};

export function memberStatus(id: number, overrides: Partial<StatusResponse> = {}): StatusResponse {
  return StatusResponse.create({
    header: ResponseHeader.create({ memberId: BigInt(id), revision: 1000 }),
    version: "3.7.1",
    dbSize: 2 * MIB,
    dbSizeInUse: 2 * MIB,
    dbSizeQuota: 2 * GIB,
    leader: 1n,
    raftTerm: 2,
    raftIndex: 1100,
    raftAppliedIndex: 1100,
    ...overrides,
  });
}

/** Returns the metrics of a healthy member that started two hours ago, with overrides. */
export function metrics(
  overrides: Readonly<Record<string, number | undefined>> = {},
): Observation<Metrics> {
  const all = {
    process_start_time_seconds: NOW / 1000 - 7200,
    process_open_fds: 50,
    process_max_fds: 65_536,
    kvorum_damaged_records: 0,
    kvorum_db_hourly_growth_in_bytes: 0,
    kvorum_memory_used_ratio: 0.1,
    ...overrides,
  };
  const lines = Object.entries(all).flatMap(([name, value]) =>
    value === undefined ? [] : [`${name} ${value}`],
  );
  return { value: new Metrics(lines.join("\n")) };
}

export function deepObservations(overrides: Partial<DeepObservations> = {}): DeepObservations {
  return {
    settings: { value: new Map([["auto-compaction-retention", "0"]]) },
    hash: { value: { hash: 7, compactRevision: 900 } },
    metricsAfterHash: metrics(),
    lagging: { value: 0 },
    clock: { value: { aheadMs: 0, errorMs: 500 } },
    ...overrides,
  };
}

/** Members are named m1, m2 and so on. One whose status has errors reports them only as text, as etcd does. */
export function member(id: number, overrides: Partial<MemberState> = {}): MemberState {
  const hasErrorText = Boolean(overrides.status && valueOf(overrides.status)?.errors.length);
  return {
    id: BigInt(id),
    name: `m${id}`,
    isLearner: false,
    isReadReplica: false,
    hasStarted: true,
    clientUrls: [`http://127.0.0.1:${id}`],
    peerUrls: [],
    isReady: true,
    readError: undefined,
    rpcError: undefined,
    links: { value: overrides.about?.peers ?? [] },
    endpoint: `127.0.0.1:${id}`,
    status: { value: memberStatus(id) },
    about: {
      version: "0.9.0",
      clusterVersion: "0.9.0",
      certificates: [],
      ...(!hasErrorText && { health: HEALTHY }),
    },
    metrics: metrics(),
    certificateExpiry: undefined,
    deep: deepObservations(),
    ...overrides,
  };
}

export const down = (id: number, missing = "connection refused"): MemberState =>
  member(id, {
    status: { missing, ...(missing === "connection refused" && { isRefused: true }) },
    metrics: { missing },
    links: { missing },
    about: undefined,
  });

export function cluster(
  members: readonly MemberState[] = [member(1), member(2), member(3)],
  overrides: Partial<ClusterState> = {},
): ClusterState {
  return {
    now: NOW,
    members,
    unknownEndpoints: [],
    isAuthEnabled: { value: false },
    keys: { value: 100 },
    leases: { value: { count: 0, keys: [] } },
    ...overrides,
  };
}
