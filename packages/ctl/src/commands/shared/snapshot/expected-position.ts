/**
 * Describes a snapshot that has no provenance of its own: one from etcd, or from a release before 0.6.0. The record comes
 * first in the file, so it states the position that the file must reach, and the file gets its digest only if it does.
 */
import {
  canonicalUrl,
  type Member,
  type SnapshotProvenance,
  UNKNOWN_MEMBER_ID,
} from "@kvorum/proto";
import type { ScannedPosition } from "@kvorum/server/offline";
import { tryPause } from "../../../io/pause.ts";
import { type MemberStatus, readStatus, type SnapshotSource } from "./examine-member.ts";
import { MixedClustersError, SourceError } from "./source-error.ts";

export interface Expectation {
  readonly provenance: SnapshotProvenance;
  /** The Raft index that covers every acknowledged write, including those that raise no revision. */
  readonly index: number;
  /** The highest index of a member behind the endpoint that had not reached `index`, or -1. */
  readonly laggingIndex: number;
  /** Includes the members that answered, because etcd's grpc-proxy lists only itself. */
  readonly memberIds: readonly string[];
  /** True if the calls on one connection reached several members, or if only some were answered. */
  readonly isBalanced: boolean;
  /** True if no other member than the one in `provenance` can send the snapshot. */
  readonly isDirect: boolean;
}

interface Limits {
  readonly signal: AbortSignal;
  readonly timeoutMs: number;
}

interface Sample {
  readonly statuses: MemberStatus[];
  members: readonly Member[];
  calls: number;
}

/** This many calls reach each member of the largest usual cluster if they take turns. */
const STATUS_CALLS = 7;
const SAMPLES_MAX = 8;
/** A frozen member never answers, so the calls end this long, and one latency, after the first response. */
const GRACE_MS = 500;

/** The calls name the endpoint, because the client's failover would hide a member that lags. */
async function extend(
  sample: Sample,
  { client, endpoint }: SnapshotSource,
  limits: Limits,
): Promise<void> {
  const done = new AbortController();
  const options = (): Limits => ({
    ...limits,
    signal: AbortSignal.any([limits.signal, done.signal]),
  });
  const startMs = performance.now();
  const calls = Array.from({ length: STATUS_CALLS }, async () => {
    sample.statuses.push(await readStatus(client, { ...options(), endpoint }));
  });
  sample.calls += calls.length;
  const listed = client.cluster
    .memberList({ ...options(), endpoint, linearizable: false })
    .then(({ members }) => (sample.members = members));
  const settled = Promise.allSettled([...calls, listed]);
  try {
    await Promise.any(calls).catch(() => calls[0]);
    await Promise.race([settled, tryPause(GRACE_MS + performance.now() - startMs, done.signal)]);
  } finally {
    done.abort();
  }
}

const toAddress = (url: string): string => canonicalUrl(url.replace(/^https?:\/\/|\/+$/g, ""));

export function findAdvertisers(endpoint: string, members: readonly Member[]): Member[] {
  return members.filter(({ clientURLs }) =>
    clientURLs.map(toAddress).includes(toAddress(endpoint)),
  );
}

/** Reports whether the endpoint can lead to no other member. A proxy may send every status call to one member by chance. */
function ownsEndpoint(endpoint: string, memberId: string, members: readonly Member[]): boolean {
  const owners = members.length === 1 ? members : findAdvertisers(endpoint, members);
  return owners.length === 1 && owners[0]!.ID.toString(16) === memberId;
}

/** A read returns no index, but the member that has answered one has applied every entry that was committed before. */
export async function findExpectation(
  source: SnapshotSource,
  limits: Limits,
): Promise<Expectation> {
  const { endpoint, read, status } = source;
  const sample: Sample = { statuses: [], members: [], calls: 0 };
  const { statuses } = sample;
  let target: MemberStatus | undefined;
  for (let count = 0; target === undefined; count++) {
    if (count === SAMPLES_MAX)
      throw new SourceError(
        "the member that confirmed the latest writes stopped responding; try again",
      );
    await extend(sample, source, limits);
    if (statuses.some(({ clusterId }) => clusterId !== status.clusterId))
      throw new MixedClustersError();
    target = read
      ? statuses.find(({ memberId }) => memberId === read.memberId)
      : statuses.toSorted((a, b) => b.index - a.index)[0];
  }
  const { clusterId, index } = target;
  const hasEtcd34 = statuses.some(({ release }) => /^etcd 3\.[0-4]\./.test(release));
  if (hasEtcd34 && statuses.some((other) => other.index < index)) {
    // Under load, a healthy member also lags for a moment.
    await tryPause(GRACE_MS, limits.signal);
    await extend(sample, source, limits);
  }
  const others = [status, ...statuses].filter(({ memberId }) => memberId !== target.memberId);
  const isBalanced = others.length > 0;
  const isDirect = !isBalanced && ownsEndpoint(endpoint, target.memberId, sample.members);
  const releases = [...new Set(statuses.map(({ release }) => release))].toSorted();
  const canVerifyIndex = isDirect || !hasEtcd34;
  const indexes = [...new Map(others.map((other) => [other.memberId, other.index])).values()];
  return {
    provenance: {
      timeMs: Date.now(),
      clusterId,
      memberId: isBalanced ? UNKNOWN_MEMBER_ID : target.memberId,
      release: releases.slice(0, 3).join(" or "),
      isConfirmed: read !== undefined,
      isPartial: false,
      revision: (read ?? target).revision,
      index: canVerifyIndex ? index : 0,
    },
    index,
    laggingIndex: Math.max(-1, ...indexes.filter((other) => other < index)),
    memberIds: [
      ...sample.members.map(({ ID }) => ID.toString(16)),
      ...statuses.map((each) => each.memberId),
    ],
    isBalanced: isBalanced || (!isDirect && statuses.length < sample.calls),
    isDirect,
  };
}

/** Reports whether the file comes from the expected cluster, and holds all that `record` states. */
export function meetsExpectation(
  file: ScannedPosition | undefined,
  record: SnapshotProvenance,
  { index, laggingIndex, memberIds, isDirect }: Expectation,
): boolean {
  // A corrupt database may be the only copy of the data.
  if (file === undefined) return isDirect || !record.isConfirmed;
  const sharesMember = file.memberIds.some((id) => memberIds.includes(id));
  if (!sharesMember && file.memberIds.length > 0) return false;
  if (file.revision < record.revision && !record.isPartial) return false;
  if (file.index >= index) return true;
  if (file.term !== undefined) return isDirect;
  // etcd 3.4 stores no index for leases and members, so its file can only rule out the members that are known to lag.
  return isDirect || (file.index >= record.index && file.index > laggingIndex);
}

/** Returns an expectation that claims no more than a file has shown, and no quorum. */
export function lowerExpectation(
  expectation: Expectation,
  file: ScannedPosition | undefined,
): Expectation {
  const { revision = 1, index = 0 } = file ?? {};
  const provenance = { ...expectation.provenance, isConfirmed: false, revision, index };
  return { ...expectation, provenance, index };
}
