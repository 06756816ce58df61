/** The observed state of a cluster at one point in time. It is the only input to the checks. */
import type {
  ClientBlock,
  LimitState,
  Member,
  MemberDetails,
  PeerLink,
  StatusResponse,
} from "@kvorum/proto";
import type { GoRejection } from "@kvorum/server/offline";
import type { Step } from "../advice/step.ts";
import type { CallerCertificate } from "./caller-certificate.ts";
import type { Usage } from "../keyspace/usage.ts";
import type { Metrics } from "./metrics.ts";
import type { ClientName } from "./traffic/client-name.ts";
import type { Load } from "./traffic/load.ts";

/** An observed value, or the reason why it is unavailable. */
export type Observation<T> = { readonly value: T } | Missing;

export interface Missing {
  readonly missing: string;
  /** How to correct the command line, if that is the cause. */
  readonly advice?: string | undefined;
  /**
   * Set for the causes that are treated specially. `silent`: the host accepts connections, but the process does not
   * respond. `otherMember` and `otherCluster`: the address is served by someone else. `diskFull`: the process waits for
   * free space before it opens its data. `waiting`: `--auto-join` keeps it from serving. `unsupported`: its
   * release lacks the RPC.
   */
  readonly kind?:
    | "unreachable"
    | "silent"
    | "diskFull"
    | "waiting"
    | "wrongPassword"
    | "otherMember"
    | "otherCluster"
    | "unsupported";
  /** Set if the host refused the connection, so it is up and the process is not. */
  readonly isRefused?: true;
}

/** The leader in a status that was derived from a follower's metrics, which do not identify it. */
export const UNKNOWN_LEADER = -1n;

export function valueOf<T>(observation: Observation<T>): T | undefined {
  return "value" in observation ? observation.value : undefined;
}

export interface MemberState {
  /** 0 if the member list cannot be read. */
  readonly id: bigint;
  /** The member's name, falling back to its address or its ID. */
  readonly name: string;
  /** The name under which a member that has not started was added. */
  readonly addedName?: string | undefined;
  /** True if the member does not vote, so also for a read replica. */
  readonly isLearner: boolean;
  readonly isReadReplica: boolean;
  /** False for a member that was added and has never run. */
  readonly hasStarted: boolean;
  readonly clientUrls: readonly string[];
  readonly peerUrls: readonly string[];
  /** The address that was probed. */
  readonly endpoint: string;
  readonly status: Observation<StatusResponse>;
  /** Present if the member runs Kvorum. */
  readonly about: MemberDetails | undefined;
  /** The member's own report, if `status` is missing and another member could fetch it. */
  readonly relayed?: RelayedReport | undefined;
  /** False for a member that has started and not yet reached a quorum. */
  readonly isReady: boolean;
  /** Why a linearizable read through the member failed. Learners other than read replicas serve no such reads, and are not tested. */
  readonly readError: string | undefined;
  /** Why the Status RPC failed, if the member responded over HTTP. */
  readonly rpcError: string | undefined;
  /** The member's own list, fetched after a linearizable read through it. Undefined unless that read succeeded. */
  readonly memberList?: Observation<readonly Member[]> | undefined;
  readonly links: Observation<readonly PeerLink[]>;
  readonly metrics: Observation<Metrics>;
  /** The expiry of the certificate that it presents to clients, in Unix milliseconds; undefined without TLS. */
  readonly certificateExpiry: number | undefined;
  /** Undefined if the member does not count traffic, or does not show it to this user. */
  readonly traffic?: Observation<MemberTraffic> | undefined;
  /** Collected only by `doctor`, except for the clock, and the settings of etcd and of migrating members. */
  readonly deep: DeepObservations;
}

export type LoadedClient = ClientName & { readonly load: Load };

export interface Restraints {
  readonly blocks: readonly ClientBlock[];
  /** Only those that are rejecting requests. */
  readonly limits: readonly LimitState[];
}

export interface MemberTraffic {
  /** A user without the root role sees only its own blocks, and no limits. */
  readonly restraints?: Observation<Restraints>;
  /** The client that takes enough of the member's time to slow down others. */
  readonly dominant?: LoadedClient | undefined;
  /** Collected only by `doctor`, as is `mostLeases`. */
  readonly mostWatchers?: LoadedClient | undefined;
  readonly mostLeases?: LoadedClient | undefined;
  /** Collected by `status` only if the member is near its connection limit. */
  readonly mostConnections?: (ClientName & { readonly connections: number }) | undefined;
}

export interface RelayedReport {
  readonly status: StatusResponse;
  readonly about: MemberDetails | undefined;
  readonly isReady: boolean;
  readonly readError: string | undefined;
}

export interface DeepObservations {
  /** Keyed by flag name. etcd exposes only the flags on its command line. */
  readonly settings: Observation<ReadonlyMap<string, string>>;
  readonly hash: Observation<HistoryHash>;
  /** The metrics after hashing, which reads every record and therefore detects corrupt ones. */
  readonly metricsAfterHash: Observation<Metrics>;
  /** The number of watchers that lagged for several seconds. */
  readonly lagging: Observation<number>;
  readonly clock: Observation<ClockReading>;
  /** Present if Go clients would reject the certificate that the member presents. */
  readonly goRejection?: GoRejection | undefined;
}

export interface ClockReading {
  /** How far the member's clock is ahead of the local clock. */
  readonly aheadMs: number;
  /** The uncertainty of `aheadMs`. */
  readonly errorMs: number;
}

/** The hash of all keys and their history up to a revision that is the same for all members. */
export interface HistoryHash {
  readonly hash: number;
  /** 0 or less if the store has never been compacted. */
  readonly compactRevision: number;
}

export interface LeaseSample {
  readonly count: number;
  /** The key count of each sampled lease. */
  readonly keys: readonly { readonly id: bigint; readonly keys: number }[];
}

/** An endpoint that responded, whether or not it is in the member list. */
export interface Responder {
  readonly endpoint: string;
  readonly status: StatusResponse;
  readonly about: MemberDetails | undefined;
  /** True if its leader was shown to be serving at the same time as a different leader with the same cluster ID. */
  readonly hasRivalLeader: boolean;
  /** True if another process was shown to be running at the same time with the same cluster ID and member ID. */
  readonly hasDuplicate?: boolean;
}

/** An endpoint that leads to a member of another cluster. */
export interface ForeignEndpoint {
  readonly endpoint: string;
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly raftTerm: number;
  readonly name?: string | undefined;
  readonly isEtcd?: boolean | undefined;
  /** True for an endpoint of the context that no member of the examined cluster advertises any more. */
  readonly isFormer?: boolean;
  /** The members in the backup that its cluster was restored from. */
  readonly sourceMemberIds?: readonly string[] | undefined;
}

/** Critical if a member's records differ from etcd's, and a warning if they could not be compared. */
export interface RecordFinding {
  readonly where: string;
  readonly severity: "critical" | "warning";
  readonly problem: string;
  readonly next: readonly Step[];
}

export interface ClusterState {
  /** The local time in Unix milliseconds. */
  readonly now: number;
  readonly members: readonly MemberState[];
  readonly callerCertificate?: CallerCertificate | undefined;
  /** Present if the member list could not be read. `members` then has one entry per configured endpoint. */
  readonly memberListError?: string;
  /** The configured endpoints that do not reach a member of this cluster, with the reason. */
  readonly unknownEndpoints: readonly {
    readonly endpoint: string;
    readonly problem: string;
    readonly responds?: true;
  }[];
  /** The result of comparing users, roles and leases with etcd's. Polling commands omit it, because etcd logs those reads. */
  readonly recordFindings?: readonly RecordFinding[];
  /** `status` and `doctor` collect these if the quota is nearly full. */
  readonly largestPrefixes?: readonly Usage[] | undefined;
  readonly responders?: readonly Responder[];
  readonly foreignEndpoints?: readonly ForeignEndpoint[];
  /** True if auth is enabled. This field and the following ones are collected only by `doctor`. */
  readonly isAuthEnabled: Observation<boolean>;
  readonly keys: Observation<number>;
  readonly leases: Observation<LeaseSample>;
}

export const NOT_READY: Missing = { missing: "it serves no clients yet" };

export const NOT_COLLECTED: Missing = { missing: "not collected" };
export const NO_DEEP_OBSERVATIONS: DeepObservations = {
  settings: NOT_COLLECTED,
  hash: NOT_COLLECTED,
  metricsAfterHash: NOT_COLLECTED,
  lagging: NOT_COLLECTED,
  clock: NOT_COLLECTED,
};
export const NO_CLUSTER_OBSERVATIONS: Pick<ClusterState, "isAuthEnabled" | "keys" | "leases"> = {
  isAuthEnabled: NOT_COLLECTED,
  keys: NOT_COLLECTED,
  leases: NOT_COLLECTED,
};

export function responsiveMembers({
  members,
}: ClusterState): readonly (readonly [MemberState, StatusResponse])[] {
  return members.flatMap((member) =>
    "value" in member.status ? [[member, member.status.value] as const] : [],
  );
}

/** Returns "kvorum 0.9.0" or "etcd 3.5.9", for example, or undefined for an unresponsive member. */
export function formatRelease({ about, status }: MemberState): string | undefined {
  if ("missing" in status) return undefined;
  return about === undefined ? `etcd ${status.value.version}` : `kvorum ${about.version}`;
}

/** True if a member that responds is migrating from etcd. */
export function isMigrating({ members }: Pick<ClusterState, "members">): boolean {
  return members.some(({ about }) => about?.migration !== undefined);
}

export interface QuotaUsage {
  /** The bytes that count toward the quota. */
  readonly size: number;
  readonly quota: number;
}

/** Only Kvorum keeps free space out of the quota, counts old versions, compacts early, and backs up continuously. */
export function isKvorum({ about }: Pick<MemberState, "about">): boolean {
  return about !== undefined;
}

/** Members older than etcd 3.6 report their quota only in their metrics. */
export function quotaUsage({ about, status, metrics }: MemberState): Observation<QuotaUsage> {
  if ("missing" in status) return status;
  const { dbSize, dbSizeInUse, dbSizeQuota } = status.value;
  const size = isKvorum({ about }) ? dbSizeInUse : dbSize;
  const quota = dbSizeQuota || valueOf(metrics)?.value("etcd_server_quota_backend_bytes");
  if (quota !== undefined) return { value: { size, quota } };
  return "missing" in metrics ? metrics : { missing: "its metrics do not include the quota" };
}
