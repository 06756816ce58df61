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
  /** The number of users that should have a password, but have none on this member. Absent if 0, and before 0.5.0. */
  readonly emptyPasswords?: number;
  /** Present if the member has seen etcd store v2 keys since it started. Absent before 0.5.0. */
  readonly hasV2Keys?: true;
}

/** A voter must apply every request as etcd does. A shadow member only stops itself if it does not. */
export type MigrationRole = "shadow" | "voter";

/**
 * The earliest patch release of each minor version of etcd 3. Those before the shadow's differ in compaction or learner
 * promotion. Those before the voter's differ in the permissions of transactions, or in what a NOSPACE alarm rejects.
 */
const FIRST_PATCHES: ReadonlyMap<number, Readonly<Record<MigrationRole, number>>> = new Map([
  [5, { shadow: 21, voter: 36 }],
  [6, { shadow: 0, voter: 14 }],
  [7, { shadow: 0, voter: 1 }],
]);

const SNAPSHOT_ROUTE =
  'save a snapshot, and restore it on every member with "kvorumctl snapshot restore"';

/** Returns 5 for `3.5.21`, or undefined unless Kvorum can share a cluster with that minor version. */
export function getEtcdMinor(version: string | undefined): number | undefined {
  const minor = Number(/^3\.(\d+)(?:\.|$)/.exec(version ?? "")?.[1]);
  return FIRST_PATCHES.has(minor) ? minor : undefined;
}

/** Returns why Kvorum cannot share a cluster with this minor version, with a remedy, or undefined if it can. */
export function findEtcdMinorProblem(version: string): string | undefined {
  if (getEtcdMinor(version) !== undefined) return undefined;
  return `Kvorum can share a cluster with etcd 3.5, 3.6 and 3.7, but not with ${version}: ${SNAPSHOT_ROUTE}`;
}

/** Like `findEtcdMinorProblem`, but also checks the patch release. */
export function findEtcdVersionProblem(version: string, role: MigrationRole): string | undefined {
  const minor = getEtcdMinor(version);
  if (minor === undefined) return findEtcdMinorProblem(version);
  const first = FIRST_PATCHES.get(minor)!;
  const patch = /^3\.\d+\.(\d+)$/.exec(version)?.[1];
  if (Number(patch) >= first[role]) return undefined;
  return (
    `etcd ${version} applies some requests differently, so Kvorum cannot ${role === "voter" ? "vote beside" : "follow"} it: ` +
    `upgrade etcd to 3.${minor}.${first.voter} or later; or ${SNAPSHOT_ROUTE}`
  );
}
