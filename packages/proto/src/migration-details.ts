/** The etcd releases that Kvorum can share a cluster with, and what a member reports during a migration. */

/** Part of `MemberDetails` until the migration is finalized. IDs are hexadecimal. */
export interface MigrationDetails {
  /** The member's own name, because a shadow member does not publish it. */
  readonly name: string;
  readonly isShadow: boolean;
  /** The peers that are connected over etcd's protocol. */
  readonly etcdPeers: readonly { readonly id: string; readonly version: string }[];
  /** The latest revision at which the member's hash equaled an etcd member's since it started, or 0. */
  readonly verifiedRevision: number;
  /** Present while the member's hash differs from that of every etcd member that responds. */
  readonly mismatchRevision?: number;
  /** Why the member withholds its log from an etcd member, if it does. */
  readonly withheld?: string;
}

/**
 * The earliest patch release of each minor version of etcd 3. Earlier ones differ in compaction or learner promotion,
 * and with authentication in the permissions that they check when they apply a transaction.
 */
const FIRST_PATCHES: ReadonlyMap<number, { readonly plain: number; readonly auth: number }> =
  new Map([
    [5, { plain: 21, auth: 30 }],
    [6, { plain: 0, auth: 12 }],
    [7, { plain: 0, auth: 0 }],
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
export function findEtcdVersionProblem(version: string, hasAuth: boolean): string | undefined {
  const minor = getEtcdMinor(version);
  if (minor === undefined) return findEtcdMinorProblem(version);
  const first = FIRST_PATCHES.get(minor)![hasAuth ? "auth" : "plain"];
  const patch = /^3\.\d+\.(\d+)$/.exec(version)?.[1];
  if (Number(patch) >= first) return undefined;
  return (
    `etcd ${version} applies some requests differently from Kvorum${hasAuth ? " when auth is enabled" : ""}: ` +
    `upgrade etcd to 3.${minor}.${first} or later; or ${SNAPSHOT_ROUTE}`
  );
}
