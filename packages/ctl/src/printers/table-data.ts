/** Tabular data shared by the simple and table formats. */
import { AlarmType, type Member, type StatusResponse } from "@kvorum/proto";
import { humanizeBytes } from "../go/humanize.ts";
import type { FileHash, Report, ReportOf, SnapshotStatus } from "../report.ts";

export interface TableData {
  readonly header: readonly string[];
  readonly rows: readonly (readonly string[])[];
  /** Columns that may be omitted on a narrow terminal, least important first. */
  readonly optional?: readonly string[];
  /** For cells that users copy into commands: a table that does not fit is printed vertically. */
  readonly isNeverTruncated?: boolean;
  /** Left-aligns text. etcd's tables right-align everything. */
  readonly isLeftAligned?: boolean;
}

export const hexId = (id: bigint): string => BigInt.asUintN(64, id).toString(16);

/** Formats a lease ID zero-padded to 16 digits, like etcdctl. */
export const leaseId = (id: bigint): string => hexId(id).padStart(16, "0");

function memberRow(member: Member): string[] {
  return [
    hexId(member.ID),
    member.name === "" ? "unstarted" : "started",
    member.name,
    member.peerURLs.join(","),
    member.clientURLs.join(","),
    String(member.isLearner),
  ];
}

export function memberListRows(members: readonly Member[]): TableData {
  const header = ["ID", "Status", "Name", "Peer Addrs", "Client Addrs", "Is Learner"];
  return { header, rows: members.map(memberRow), isNeverTruncated: true };
}

function endpointHealthRows({ items }: ReportOf<"endpointHealth">): TableData {
  const rows = items.map((item) => [item.endpoint, String(item.health), item.took, item.error]);
  return { header: ["endpoint", "health", "took", "error"], rows };
}

const STATUS_HEADER = [
  "endpoint",
  "ID",
  "version",
  "storage version",
  "db size",
  "in use",
  "percentage not in use",
  "quota",
  "is leader",
  "is learner",
  "raft term",
  "raft index",
  "raft applied index",
  "errors",
  "downgrade target version",
  "downgrade enabled",
];

const STATUS_OPTIONAL_COLUMNS = [
  "downgrade enabled",
  "downgrade target version",
  "raft applied index",
  "percentage not in use",
  "storage version",
  "quota",
  "raft index",
  "raft term",
  "in use",
  "is learner",
  "version",
];

function percentageFree(status: StatusResponse): number {
  if (status.dbSize === 0) return 0;
  return 100 - Math.floor((status.dbSizeInUse * 100) / status.dbSize);
}

function statusRow(endpoint: string, status: StatusResponse): string[] {
  const memberId = status.header?.memberId ?? 0n;
  return [
    endpoint,
    hexId(memberId),
    status.version,
    status.storageVersion,
    humanizeBytes(status.dbSize),
    humanizeBytes(status.dbSizeInUse),
    `${percentageFree(status)}%`,
    humanizeBytes(status.dbSizeQuota),
    String(status.leader === memberId),
    String(status.isLearner),
    String(status.raftTerm),
    String(status.raftIndex),
    String(status.raftAppliedIndex),
    status.errors.join(", "),
    status.downgradeInfo?.targetVersion ?? "",
    String(status.downgradeInfo?.enabled ?? false),
  ];
}

export function endpointStatusRows({ items }: ReportOf<"endpointStatus">): TableData {
  const rows = items.map(({ endpoint, response }) => statusRow(endpoint, response));
  return { header: STATUS_HEADER, rows, optional: STATUS_OPTIONAL_COLUMNS };
}

export function endpointHashKvRows({ items }: ReportOf<"endpointHashKv">): TableData {
  const rows = items.map(({ endpoint, response }) => [
    endpoint,
    String(response.hash),
    String(response.hashRevision),
  ]);
  return { header: ["endpoint", "hash", "hash_revision"], rows };
}

export function snapshotStatusRows(status: SnapshotStatus): TableData {
  const row = [
    status.hash.toString(16),
    String(status.revision),
    String(status.totalKey),
    humanizeBytes(status.totalSize),
    status.version,
  ];
  return { header: ["hash", "revision", "total keys", "total size", "version"], rows: [row] };
}

export function fileHashRows({ hash, hashRevision, compactRevision }: FileHash): TableData {
  const rows = [[hash, hashRevision, compactRevision].map(String)];
  return { header: ["hash", "hash revision", "compact revision"], rows };
}

/** Returns undefined if the report is not tabular. */
export function reportRows(report: Report): TableData | undefined {
  switch (report.kind) {
    case "listing":
      return report.table?.();
    case "memberList":
      return memberListRows(report.response.members);
    case "endpointHealth":
      return endpointHealthRows(report);
    case "endpointStatus":
      return endpointStatusRows(report);
    case "endpointHashKv":
      return endpointHashKvRows(report);
    case "hashKv":
      return fileHashRows(report.hash);
    case "snapshotStatus":
      return snapshotStatusRows(report.status);
    default:
      return undefined;
  }
}

export const ALARM_NAMES: ReadonlyMap<number, string> = new Map(
  Object.entries(AlarmType).map(([name, value]) => [value, name]),
);
