/**
 * The member type and the derivation of member and cluster IDs.
 *
 * IDs are computed as in etcd, so that tools that print or compute them agree: the first eight bytes,
 * big-endian, of a SHA-1 over the values that identify the member or cluster.
 */
import { createHash } from "node:crypto";

/** A member as the replicated membership records it. `Member` is the running server, or etcd's message. */
export interface ClusterMember {
  readonly id: bigint;
  /** Empty until the member has started and published its attributes. */
  readonly name: string;
  readonly peerURLs: readonly string[];
  /** Empty until the member has started and published its attributes. */
  readonly clientURLs: readonly string[];
  /** True if the member does not vote, so also for a read replica. */
  readonly isLearner: boolean;
  /** A permanent learner that serves clients. Absent unless true. */
  readonly isReadReplica?: true;
  /** The Kvorum release that the member runs or last ran. The first release does not report it. */
  readonly release?: string;
  /** The capabilities of that build. Releases before 0.4.0 advertise none. */
  readonly capabilities?: readonly string[];
}

/** True for etcd's kind of learner, which is waiting for its promotion. */
export function isPlainLearner({ isLearner, isReadReplica }: ClusterMember): boolean {
  return isLearner && isReadReplica !== true;
}

/** True for a learner until it is promoted, and for a read replica until it has started. */
export function isJoining(member: ClusterMember | undefined): boolean {
  return member !== undefined && (member.isReadReplica ? member.name === "" : member.isLearner);
}

/** Returns the member as it is after its promotion. */
export function toVoter(member: ClusterMember): ClusterMember {
  const { isReadReplica: _isReadReplica, ...kept } = member;
  return { ...kept, isLearner: false };
}

function hashToId(parts: readonly (string | Uint8Array)[]): bigint {
  const hash = createHash("sha1");
  for (const part of parts) hash.update(part);
  return hash.digest().readBigUInt64BE(0);
}

/**
 * Computes a member ID from its peer URLs. An initial member mixes in the cluster token. A member added at
 * run time passes an empty token and the Unix time in seconds instead.
 */
export function computeMemberId(
  peerURLs: readonly string[],
  clusterToken: string,
  unixSeconds?: number,
): bigint {
  const time = unixSeconds === undefined ? "" : String(unixSeconds);
  return hashToId([[...peerURLs].sort().join(""), clusterToken, time]);
}

/** Computes the cluster ID, a digest of the initial members' IDs in ascending order. */
export function computeClusterId(memberIds: readonly bigint[]): bigint {
  const ascending = [...memberIds].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0));
  const bytes = Buffer.alloc(8 * ascending.length);
  ascending.forEach((id, position) => bytes.writeBigUInt64BE(id, 8 * position));
  return hashToId([bytes]);
}

/**
 * Computes the ID of a restored cluster from `clusterId`, the snapshot's content and the revision bump. etcd uses
 * `clusterId` alone, which depends only on the members, so it cannot tell restores of different data apart.
 */
export function computeRestoredClusterId(
  clusterId: bigint,
  contentDigest: Uint8Array,
  revisionBump: bigint,
): bigint {
  return hashToId([contentDigest, `${formatId(clusterId)} ${revisionBump}`]);
}

/** Formats an ID as etcd prints and stores it: hexadecimal without leading zeros. */
export function formatId(id: bigint): string {
  return id.toString(16);
}
