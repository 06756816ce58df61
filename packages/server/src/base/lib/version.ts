import { VERSION } from "@kvorum/proto/version";

/** The release of Kvorum. */
export const KVORUM_VERSION: string = VERSION;

/** The etcd release whose behavior Kvorum follows. Clients query and compare this version. */
export const ETCD_VERSION = "3.7.1";

/** The etcd storage schema of the records that Kvorum stores and backs up. */
export const STORAGE_VERSION = "3.7.0";

/** The cluster version of this release: the etcd minor version with patch 0. */
export const CLUSTER_VERSION = "3.7.0";

/** The first release of Kvorum. Members that run it do not report a release. */
export const FIRST_VERSION = "0.1.0";

/** Returns the lowest version, comparing major, minor and patch numerically. A suffix is ignored. */
export function lowestVersion(versions: readonly [string, ...string[]]): string {
  const parts = (version: string): number[] => version.split(".").map((part) => parseInt(part, 10));
  return versions.reduce((lowest, version) => {
    const [a, b] = [parts(version), parts(lowest)];
    const diffIndex = a.findIndex((part, index) => part !== b[index]);
    return diffIndex >= 0 && a[diffIndex]! < b[diffIndex]! ? version : lowest;
  });
}

export function isReleaseBefore(release: string, other: string): boolean {
  return lowestVersion([other, release]) !== other;
}

/** The oldest release that can run in one cluster with this one. The data of older releases still opens. */
export const OLDEST_PEER_RELEASE = "0.9.0";

/** Returns why this member cannot work with `peer`, or undefined if it can. Early releases report an empty `release`. */
export function findReleaseRefusal(peer: string, release: string): string | undefined {
  if (!isReleaseBefore(release || FIRST_VERSION, OLDEST_PEER_RELEASE)) return undefined;
  return (
    `${peer} runs a Kvorum release before ${OLDEST_PEER_RELEASE}, which cannot share a cluster with ${KVORUM_VERSION}: ` +
    `upgrade every member to ${OLDEST_PEER_RELEASE} first, or stop all members and upgrade them together`
  );
}

/** Builds the response body of `/version`. `release` is the lowest Kvorum release among the members, if known. */
export function formatVersionResponse(
  clusterVersion: string | undefined,
  release?: string,
): string {
  return JSON.stringify({
    etcdserver: ETCD_VERSION,
    etcdcluster: clusterVersion ?? "not_decided",
    storage: clusterVersion === undefined ? "unknown" : STORAGE_VERSION,
    kvorum: KVORUM_VERSION,
    kvorumcluster: release,
  });
}
