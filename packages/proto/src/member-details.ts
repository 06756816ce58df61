/**
 * Details of a Kvorum member for which etcd's `Status` has no field. A client requests them with the metadata
 * key `DETAILS_REQUEST` in its `Status` call. The member returns JSON under `DETAILS_RESPONSE` in the response
 * metadata. etcd ignores the key, and etcd's clients never send it.
 */
import type { RecordedBackupSettings } from "./cluster-settings.ts";
import type { BackupStatus } from "./gen/backup.ts";
import type { PkiDetails } from "./pki-details.ts";
import type { RescueDetails } from "./rescue-details.ts";
import type { MigrationDetails } from "./migration-details.ts";

export const DETAILS_REQUEST = "kvorum-about";
export const DETAILS_RESPONSE = "kvorum-about-bin";

export interface MemberDetails {
  readonly version: string;
  /** The lowest release among the members. */
  readonly clusterVersion: string;
  readonly certificates: readonly CertificateValidity[];
  /**
   * The last entry in the member's log, committed or not. When a cluster has lost its quorum, these two fields
   * identify which member has the newest data.
   */
  readonly lastLogTerm?: number;
  readonly lastLogIndex?: number;
  /** The time of the latest revision, in milliseconds since the Unix epoch; absent if unknown. */
  readonly lastWriteMs?: number;
  /** See `SnapshotProvenance.originId`. */
  readonly originId?: string | undefined;
  /** A random ID that changes at each start, and so tells apart two processes with one member ID. */
  readonly instanceId?: string;
  /** Present if the member ignored `--force-new-cluster`, because its previous start also had it. */
  readonly isForceIgnored?: true | undefined;
  /** An absolute path. */
  readonly dataDir?: string;
  readonly storageEngine?: string;
  /** Absent if the member knows of no rescue. */
  readonly rescue?: RescueDetails | undefined;
  /** Present if the cluster was created by a restore. */
  readonly restore?: RestoreDetails | undefined;
  /** Absent unless a member is known to hold another history. */
  readonly divergence?: DivergenceDetails | undefined;
  /** The peers that this member rejects; absent if there are none. */
  readonly refused?: readonly RejectedMember[];
  /** Absent without TLS. */
  readonly pki?: PkiDetails;
  /** The links to the other members. */
  readonly peers?: readonly PeerLink[];
  readonly listeners?: readonly ListenerDetails[];
  /** The use of each connection limit. */
  readonly connections?: readonly ConnectionCount[];
  /** The first few client connections that are at their stream limit. Absent if there are none. */
  readonly fullConnections?: readonly FullConnection[];
  /** Absent if the cluster has never had continuous backup. */
  readonly backup?: BackupStatus;
  /** Present if the data was restored from a cluster with continuous backup, and this one has no location for it. */
  readonly hasEndedBackup?: true;
  /** The last archiver's settings, also after a restore. Long recipients are omitted. */
  readonly backupSettings?: RecordedBackupSettings;
  /** Why the member cannot serve requests, if it knows. */
  readonly unavailable?: string;
  readonly health?: MemberHealth;
  /** The value of the member's `--read-replica`, present only if it contradicts the member's role. */
  readonly readReplicaFlag?: boolean;
  /** The peer URLs in the member's own settings, which the member list may lack. */
  readonly advertisedPeerURLs?: readonly string[];
  /** The address changes in its data directory that the member list does not reflect yet. */
  readonly moves?: readonly MoveDetails[];
  /** Present until a migration from etcd is finalized. */
  readonly migration?: MigrationDetails;
  /** The directories in which the member keeps etcd's files from its conversion. Absent if there are none. */
  readonly etcdFiles?: readonly string[];
  /** The systemd service that runs the member, without its suffix. Absent if there is none. */
  readonly service?: string;
  /** The value of the member's `--auto-join`. */
  readonly autoJoin?: boolean;
  readonly security?: SecurityDetails;
  readonly tls?: TlsModeDetails | undefined;
  /** True if the cluster was secured in place, and its members must accept only TLS. */
  readonly requiresTls?: boolean;
  /** True if the data records that requirement, but no member follows it, as after a restore to plaintext URLs. */
  readonly hasLostTls?: boolean | undefined;
  /** Present if the peer port accepts the certificates of applications. */
  readonly openPeerPort?:
    | { readonly cause: "sharedCa" | "unverified" | "plaintext"; readonly hasAuth: boolean }
    | undefined;
  /** The peers that send Raft messages with this cluster's ID, but are neither listed nor removed. */
  readonly unlistedPeers?: readonly UnlistedPeer[];
  /** The connected members that lag behind this leader. Absent if there are none. */
  readonly catchUps?: readonly CatchUp[];
  /** Present while an early compaction has shortened the retention. */
  readonly earlyCompaction?: EarlyCompactionDetails;
}

export interface RestoreDetails {
  /** The members that the backup lists, in hexadecimal. The list is empty after a restore by 0.6.0 or earlier. */
  readonly sourceMemberIds: readonly string[];
  /** The old members that this member has heard from in the last few seconds. */
  readonly oldMembers: readonly OldMember[];
}

/** A running member of a cluster from before a restore. */
export interface OldMember {
  /** In hexadecimal. */
  readonly id: string;
  /** Falls back to the ID. */
  readonly name: string;
  readonly host: string;
  readonly peerURL?: string;
  readonly isEtcd?: boolean | undefined;
}

export interface EarlyCompactionDetails {
  /** Names the resource that was nearly exhausted: "quota" or "memory". */
  readonly cause: string;
  readonly revision: number;
  /** The number of later revisions at that time. */
  readonly keptRevisions: number;
  /** In milliseconds since the Unix epoch. */
  readonly timeMs: number;
}

/** A leader's transfer to a lagging member: a Raft snapshot if it needs one, and then the log. */
export interface CatchUp {
  /** The lagging member, in hexadecimal. */
  readonly id: string;
  /** Present while a snapshot is being sent. Its total size is an estimate. */
  readonly snapshot?: { readonly sentBytes: number; readonly totalBytes: number };
  /** The number of snapshots that this transfer has started. */
  readonly snapshots: number;
  /** The log that the member has yet to receive. */
  readonly entries: number;
  readonly logBytes: number;
  readonly bytesPerSecond: number;
  /** The rate at which the log grows. */
  readonly writeBytesPerSecond: number;
  /** The size of the log that the leader keeps on disk for all lagging members. */
  readonly retainedBytes: number;
  /**
   * Why the member is not catching up: it receives nothing, it receives less than is written, the leader has released
   * the log that it needs, or its snapshots fail. A later release may add reasons.
   */
  readonly obstacle?: "stalled" | "slow" | "limit" | "lowDisk" | "failing" | undefined;
  /** Why the last snapshot failed. Present if `obstacle` is "failing". */
  readonly error?: string;
}

/** The flags that decide whom a member admits and what it records, with the values that members report if they are not set. */
export const SECURITY_DEFAULTS = {
  "client-cert-auth": "false",
  "trusted-ca-file": "none",
  "client-crl-file": "none",
  "client-cert-allowed-cn": "none",
  "client-cert-allowed-hostname": "none",
  "peer-client-cert-auth": "false",
  "peer-trusted-ca-file": "none",
  "peer-crl-file": "none",
  "peer-cert-allowed-cn": "none",
  "peer-cert-allowed-hostname": "none",
  "peer-skip-client-san-verification": "false",
  "tls-min-version": "TLS1.2",
  "cipher-suites": "none",
  "auth-token": "simple",
  "auth-token-ttl": "300",
  "audit-log": "none",
} as const;

export type SecuritySetting = keyof typeof SECURITY_DEFAULTS;

/**
 * Equal values have the same effect, so their format must not change. Files and lists appear as a count and a digest of
 * their content. No value contains a path, or depends on a secret. A setting that has no effect on the member is absent.
 */
export type SecurityDetails = { readonly [Name in SecuritySetting]?: string };

/** Set by `kvorumctl cluster tls`. With `off`, only the member's own settings apply. */
export type TlsMode = "off" | "allowed" | "required";

export interface TlsModeDetails {
  /** The mode in which the member started. */
  readonly mode: TlsMode;
  /** True if the member's own settings have a TLS listener for clients or peers. */
  readonly hasOwnTls: boolean;
  /** The flags in which the mode overrides the operator's http:// URLs. */
  readonly plaintextFlags: readonly string[];
}

export interface UnlistedPeer {
  /** Hexadecimal. */
  readonly id: string;
  readonly peerURL?: string | undefined;
}

export interface MoveDetails {
  /** The member that moves, in hexadecimal. */
  readonly id: string;
  readonly peerURLs: readonly string[];
}

/** The result of the checks that a member runs on itself when its details are requested. */
export interface MemberHealth {
  /** Empty only if its disks have just synced a write, its files are in place, and it can serve. */
  readonly faults: readonly MemberFault[];
  /** The cluster's active alarms. `member` is a hexadecimal ID, and `alarm` a name such as `NOSPACE`. */
  readonly alarms: readonly { readonly member: string; readonly alarm: string }[];
  /** The number of key-value records that have failed their checksum. */
  readonly corruptRecords: number;
  /** The free space, present only while the member is low on it. */
  readonly lowDiskBytes?: number;
  /** Present only while the member is short of memory. */
  readonly lowMemory?: MemoryDetails;
}

/** A member's usage of V8's heap, or of the memory of its host or cgroup. */
export interface MemoryUsage {
  readonly kind: "heap" | "process";
  readonly neededBytes: number;
  /** The part of the limit at which the member stops growing. */
  readonly budgetBytes: number;
  readonly limitBytes: number;
}

export interface MemoryDetails extends MemoryUsage {
  /** The memory that is reserved for clients, or 0 if it does not lower the budget. */
  readonly reservedBytes?: number;
  /** An estimate. */
  readonly watcherBytes: number;
  /** True if the whole cluster rejects puts and lease grants because of this member. */
  readonly rejectsWrites: boolean;
  readonly rejectsWatchers: boolean;
  /** True if the replicated data has nearly used the budget. */
  readonly isDataLarge: boolean;
  readonly clients?: ClientPressure;
}

/** Describes the clients of a member while they have nearly used the memory that its data leaves. */
export interface ClientPressure {
  /** Names the largest use of memory: many small connections, or the streams and watchers of large ones. */
  readonly cause: "connections" | "streams";
  /** The host of those connections, or the address of the largest one. */
  readonly source: string;
  /** This count and the size cover all clients. */
  readonly connections: number;
  readonly usedBytes: number;
}

export interface MemberFault {
  /** A later release may add kinds, which a client must treat as faults too. */
  readonly kind:
    | "fenced"
    | "diverged"
    | "noLeader"
    | "replicationStalled"
    | "diskFull"
    | "diskStalled"
    | "diskError"
    | "applyStalled"
    | "outOfMemory"
    | "fileLost"
    | "corrupt";
  /** Contains no paths, because health checks show it without authentication. */
  readonly message: string;
  /** The files or the error concerned. */
  readonly detail?: string;
}

export interface DivergenceDetails {
  /** True if the member has stopped serving, because those that share its history cannot form a quorum. */
  readonly isStopped: boolean;
  /** The members with another history. IDs are hexadecimal. */
  readonly peers: readonly {
    readonly id: string;
    readonly name: string;
    readonly revision: number;
  }[];
}

export interface ListenerDetails {
  readonly kind: "client" | "http" | "metrics" | "peer";
  readonly url: string;
  readonly requiresCertificate: boolean;
}

export interface ConnectionCount {
  readonly port: "client" | "peer" | "metrics";
  readonly open: number;
  /** At this count, the member closes existing connections to admit new ones. */
  readonly limit: number;
}

export interface FullConnection {
  /** The connection's ID in `Traffic.ClientList`. */
  readonly id: number;
  readonly openStreams: number;
}

/**
 * The HTTP/1.1 path of `LocalReport` on the client ports. With auth enabled, it takes a password (Basic,
 * with the user name percent-encoded), a token (Bearer) or a client certificate. `?read=false` omits the read.
 */
export const DIAGNOSIS_PATH = "/diagnosis";

/** A member's own view, which it reports even without a quorum. */
export interface LocalReport {
  /** A `StatusResponse`, in base64. */
  readonly status: string;
  /** A `MemberListResponse`, in base64. */
  readonly memberList: string;
  readonly details: MemberDetails;
  /** False from a start until the member has reached a quorum. It serves no clients in that time. */
  readonly isReady: boolean;
  /** Present if a linearizable read failed. */
  readonly readError?: string;
  /** The time since the member's host last said that it waits to stop the member. Absent if it never has. */
  readonly stopWaitAgeMs?: number;
}

/**
 * The response to `DIAGNOSIS_PATH?stop=NAME`. A member gives it only about itself and to its own host, but
 * without credentials. `&wait` says that the caller waits to stop the member.
 */
export interface StopReport {
  readonly isServing: boolean;
  /** The number of members that vote or are about to. */
  readonly size: number;
  readonly quorum: number;
  /** The number of other voters that serve, and are connected to one among them. */
  readonly remaining: number;
  /** The highest `stopWaitAgeMs` of the other voters that respond. Absent unless each has one. */
  readonly peersWaitAgeMs?: number;
}

/** The body of the 503 response at `DIAGNOSIS_PATH` while a full disk keeps a member from opening its data. */
export const STARTUP_DISK_FULL = '{"error":"the disk is full"}';

/** The body of the 503 response at `DIAGNOSIS_PATH` while `--auto-join` keeps a member from serving clients. */
export interface WaitingReport {
  readonly waiting: string;
}

/** The two Raft streams between a member and one peer. Each is dialed by its sender. */
export interface PeerLink {
  /** The peer's ID, in hexadecimal. */
  readonly id: string;
  /** True if the peer acknowledged a heartbeat on the member's stream in the last few seconds. */
  readonly canSend: boolean;
  /** True if data arrived on the peer's stream in the last few seconds. */
  readonly canReceive: boolean;
  /** Why the last dial failed, or why the stream is unusable. Present only if `canSend` is false. */
  readonly error?: string;
  /**
   * Present with `error`. `refused` means that the peer responded, but did not accept the stream, and `stalled`
   * that heartbeats reach it but entries do not.
   */
  readonly errorKind?: "network" | "tls" | "otherCluster" | "refused" | "stalled";
  /** The dialed URL, if `error` is that the peer's certificate is for other hosts. */
  readonly uncertifiedURL?: string;
  /** The URL at which the peer is connected, if the member list lacks it. */
  readonly unlistedURL?: string;
  /** Why the peer is not reached at its listed URLs. Present only with `unlistedURL`. */
  readonly listedURLError?: string;
  /** True if the member list or a move has had `unlistedURL`, and false if only the peer advertises it. */
  readonly wasListed?: boolean;
}

/** The `error` of a link whose peer URL is served by a member of another cluster. */
export const OTHER_CLUSTER_ERROR = "the peer belongs to another cluster";

/** A member whose release is too old to apply all log entries. */
export interface RejectedMember {
  /** Hexadecimal. */
  readonly id: string;
  readonly release: string;
  /** The minimum release that the cluster accepts. */
  readonly needed: string;
  /** Present if the member advertises capabilities, and lacks these. */
  readonly missingCapabilities?: readonly string[];
}

export interface CertificateValidity {
  /** The connections that use the certificate. */
  readonly side: "client" | "peer";
  /** `server`: presented to clients. `client`: presented to other members. `authority`: a CA certificate. */
  readonly use: "server" | "client" | "authority";
  /** Whole days; negative once it has expired. */
  readonly daysLeft: number;
  /** Present if a signer renews the certificate. `MemberDetails.pki` says whether that is overdue. */
  readonly renews?: true;
}
