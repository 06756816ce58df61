/** Estimates the round-trip times between members from their metrics, and the Raft timeouts that suit them. */
import { hexId } from "../printers/table-data.ts";
import type { Metrics } from "./metrics.ts";
import { type ClusterState, type MemberState, valueOf } from "./observations.ts";

export const ROUND_TRIP_METRIC = "etcd_network_peer_round_trip_time_seconds";

export interface RoundTrip {
  readonly members: readonly [MemberState, MemberState];
  readonly ms: number;
  readonly samples: number;
}

export interface RaftTimeouts {
  readonly heartbeatMs: number;
  readonly electionMs: number;
}

/** The defaults of the flags. Shorter timeouts would not withstand a slow disk. */
const HEARTBEAT_MS_MIN = 100;
/** Gives the longest election timeout that a member accepts. */
const HEARTBEAT_MS_MAX = 5_000;
const HEARTBEAT_STEP_MS = 50;
/** A round trip may exceed the heartbeat interval by this factor, so that 402 ms gives 400. */
const TOLERANCE = 1.1;

/** The mean, limited to the histogram bucket of the median, because one pause of a member can dominate the mean. */
function estimate(metrics: Metrics | undefined, peer: MemberState): Omit<RoundTrip, "members">[] {
  const series = (suffix: string) =>
    (metrics?.samples(`${ROUND_TRIP_METRIC}_${suffix}`) ?? []).filter(
      ({ labels }) => labels["To"] === hexId(peer.id),
    );
  const [samples = 0, sum] = [series("count")[0]?.value, series("sum")[0]?.value];
  if (samples === 0 || sum === undefined) return [];
  const buckets = series("bucket");
  const median = buckets.findIndex(({ value }) => value >= samples / 2);
  const bound = Number(buckets[median]?.labels["le"]) || Infinity;
  return [{ ms: 1000 * Math.min(sum / samples, bound), samples }];
}

/** Lists each pair of members once. Load only adds latency, so the lower of their two estimates counts. */
export function listRoundTrips({ members }: ClusterState): readonly RoundTrip[] {
  return members.flatMap((a, position) =>
    members.slice(position + 1).flatMap((b) =>
      [...estimate(valueOf(a.metrics), b), ...estimate(valueOf(b.metrics), a)]
        .toSorted((x, y) => x.ms - y.ms)
        .slice(0, 1)
        .map((found) => ({ members: [a, b] as const, ...found })),
    ),
  );
}

/** A read replica takes no part in elections, but any other learner will. */
export function findLongestBetweenVoters(all: readonly RoundTrip[]): RoundTrip | undefined {
  return all
    .filter(({ members }) => members.every(({ isReadReplica }) => !isReadReplica))
    .toSorted((a, b) => b.ms - a.ms)[0];
}

/** Follows etcd's tuning guide: a heartbeat per round trip, and an election timeout of ten. */
export function suitableTimeouts(roundTripMs: number): RaftTimeouts {
  const rounded = Math.ceil(roundTripMs / TOLERANCE / HEARTBEAT_STEP_MS) * HEARTBEAT_STEP_MS;
  const heartbeatMs = Math.min(Math.max(rounded, HEARTBEAT_MS_MIN), HEARTBEAT_MS_MAX);
  return { heartbeatMs, electionMs: 10 * heartbeatMs };
}

export const formatTimeouts = ({ heartbeatMs, electionMs }: RaftTimeouts): string =>
  `--heartbeat-interval=${heartbeatMs} --election-timeout=${electionMs}`;

export const formatRoundTrip = (ms: number): string => `${ms.toFixed(ms < 10 ? 1 : 0)} ms`;

export interface RoundTripReport {
  readonly links: readonly { readonly between: readonly string[]; readonly ms: number }[];
  readonly suitable: RaftTimeouts;
}

/** Undefined if no round trip has been measured. */
export function reportRoundTrips(state: ClusterState): RoundTripReport | undefined {
  const all = listRoundTrips(state);
  if (all.length === 0) return undefined;
  return {
    links: all.map(({ members, ms }) => ({
      between: members.map(({ name }) => name),
      ms: Number(ms.toFixed(2)),
    })),
    suitable: suitableTimeouts(findLongestBetweenVoters(all)?.ms ?? 0),
  };
}
