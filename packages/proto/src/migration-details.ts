/** The etcd releases that Kvorum can share a cluster with, and what a member reports during a migration. */

/** Part of `MemberDetails` until the migration is finalized. */
export interface MigrationDetails {
  /** The member's own name, because a shadow member does not publish it. */
  readonly name: string;
  readonly isShadow: boolean;
  /** The latest revision at which the member's hash equaled an etcd member's since it started, or 0. */
  readonly verifiedRevision: number;
  /** Present while the member's hash differs from that of every etcd member that responds. */
  readonly mismatchRevision?: number;
  /** Why the member withholds its log from an etcd member, if it does. */
  readonly withheld?: string;
  /** The number of users that should have a password, but have none on this member. Absent if 0. */
  readonly emptyPasswords?: number;
  /** Present if the member has seen etcd store v2 keys since it started. */
  readonly hasV2Keys?: true;
  /** The cluster version, such as `3.5.0`. Absent until it is decided. */
  readonly etcdVersion?: string;
  /** As of the member's applied index. */
  readonly usage?: EtcdUsage;
  /** The etcd members with which it exchanges no Raft messages, with their IDs in hexadecimal. Absent if there are none. */
  readonly ignoredPeers?: readonly { readonly id: string; readonly version: string }[];
}

/** The state of a cluster under which the patch releases of etcd apply requests differently. */
export interface EtcdUsage {
  readonly hasAuth: boolean;
  readonly hasAlarm: boolean;
}

/** A voter must apply every request as etcd does. A shadow member only stops itself if it does not. */
export type MigrationRole = "shadow" | "voter";

/**
 * The earliest patch release of each minor version of etcd 3 that behaves as Kvorum does:
 *
 *   plain          in applying all requests, without auth and alarms
 *   auth           in authorizing nested transactions, and the `prev_kv` and the lease of a transaction's puts
 *   alarm          in rejecting nested puts under NOSPACE, and in checking permissions under any alarm
 *   learnerUpdate  in keeping a learner's role when its peer URLs change
 */
const FIRST_PATCHES: ReadonlyMap<number, Readonly<Record<EtcdBehavior, number>>> = new Map([
  [5, { plain: 15, auth: 30, alarm: 36, learnerUpdate: 31 }],
  [6, { plain: 0, auth: 11, alarm: 14, learnerUpdate: 12 }],
  [7, { plain: 0, auth: 0, alarm: 1, learnerUpdate: 0 }],
]);

export type EtcdBehavior = "plain" | "auth" | "alarm" | "learnerUpdate";

const SNAPSHOT_ROUTE =
  'save a snapshot, and restore it on every member with "kvorumctl snapshot restore"';
const STOPPED_ROUTE = "convert all etcd members together, with --adopt-all-at-once";

/** Returns 5 for `3.5.21`, or undefined unless Kvorum can share a cluster with that minor version. */
export function getEtcdMinor(version: string | undefined): number | undefined {
  const minor = Number(/^3\.(\d+)(?:\.|$)/.exec(version ?? "")?.[1]);
  return FIRST_PATCHES.has(minor) ? minor : undefined;
}

/** Like `getEtcdMinor`, but includes 3.4, whose members convert only together. */
export function getConvertibleMinor(version: string | undefined): number | undefined {
  return /^3\.4(?:\.|$)/.test(version ?? "") ? 4 : getEtcdMinor(version);
}

/** True if the release has the behavior. A prerelease has none. */
export function hasEtcdBehavior(version: string, behavior: EtcdBehavior): boolean {
  const first = FIRST_PATCHES.get(getEtcdMinor(version) ?? 0)?.[behavior] ?? Infinity;
  return Number(/^3\.\d+\.(\d+)$/.exec(version)?.[1]) >= first;
}

/** Returns why Kvorum cannot share a cluster with this minor version, with a remedy, or undefined if it can. */
export function findEtcdMinorProblem(version: string): string | undefined {
  if (getEtcdMinor(version) !== undefined) return undefined;
  const remedy = getConvertibleMinor(version) === undefined ? SNAPSHOT_ROUTE : STOPPED_ROUTE;
  return `Kvorum can share a cluster with etcd 3.5, 3.6 and 3.7, but not with ${version}: ${remedy}`;
}

/** Returns why several members of this release cannot be converted even together, with a remedy, or undefined. */
export function findEtcdConversionProblem(version: string): string | undefined {
  if (getConvertibleMinor(version) === undefined) {
    return `Kvorum can convert etcd 3.4 to 3.7, but not ${version}: ${SNAPSHOT_ROUTE}`;
  }
  if (!/^3\.5\.[0-2](?!\d)/.test(version)) return undefined;
  return `etcd ${version} can lose writes in a crash, so its members may hold different data: ${SNAPSHOT_ROUTE}`;
}

/** Returns the earliest release of this version's minor that qualifies, or undefined if none does. */
export function findFirstEtcdRelease(
  version: string,
  role: MigrationRole,
  usage: EtcdUsage,
): string | undefined {
  const minor = getEtcdMinor(version);
  if (minor === undefined) return undefined;
  return `3.${minor}.${FIRST_PATCHES.get(minor)![getNeededBehavior(role, usage)]}`;
}

function getNeededBehavior(role: MigrationRole, { hasAuth, hasAlarm }: EtcdUsage): EtcdBehavior {
  if (role === "shadow") return "plain";
  return hasAlarm ? "alarm" : hasAuth ? "auth" : "plain";
}

/** Like `findEtcdMinorProblem`, but also checks the patch release. Without `usage`, it must suit any cluster. */
export function findEtcdVersionProblem(
  version: string,
  role: MigrationRole,
  usage?: EtcdUsage,
): string | undefined {
  if (getEtcdMinor(version) === undefined) return findEtcdMinorProblem(version);
  const assumed = usage ?? { hasAuth: true, hasAlarm: true };
  if (hasEtcdBehavior(version, getNeededBehavior(role, assumed))) return undefined;
  const cause = usage?.hasAlarm ? " while an alarm is active" : " while auth is enabled";
  const condition = usage !== undefined && hasEtcdBehavior(version, "plain") ? cause : "";
  return (
    findEtcdConversionProblem(version) ??
    `etcd ${version} applies some requests differently${condition}, so Kvorum cannot ${role === "voter" ? "vote beside" : "follow"} it: ` +
      `upgrade etcd to ${findFirstEtcdRelease(version, role, assumed)} or later; or ${STOPPED_ROUTE}`
  );
}
