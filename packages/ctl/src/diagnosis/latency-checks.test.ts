import assert from "node:assert/strict";
import { test } from "node:test";
import { peers, timeouts } from "./checks/latency.ts";
import { diagnose } from "./testing/diagnose.ts";
import { roundTripLines } from "./format-findings.ts";
import { Metrics } from "./metrics.ts";
import type { ClusterState, MemberState } from "./observations.ts";
import { reportRoundTrips, ROUND_TRIP_METRIC, suitableTimeouts } from "./round-trips.ts";
import { cluster, deepObservations, member } from "./testing/observations.ts";

function histogram(to: number, samplesMs: readonly number[]): string[] {
  const bounds = Array.from({ length: 16 }, (_, i) => 0.0001 * 2 ** i);
  const countUpTo = (bound: number) => samplesMs.filter((ms) => ms <= 1000 * bound).length;
  return [
    ...bounds.map((le) => `${ROUND_TRIP_METRIC}_bucket{To="${to}",le="${le}"} ${countUpTo(le)}`),
    `${ROUND_TRIP_METRIC}_sum{To="${to}"} ${samplesMs.reduce((sum, ms) => sum + ms) / 1000}`,
    `${ROUND_TRIP_METRIC}_count{To="${to}"} ${samplesMs.length}`,
  ];
}

const steady = (ms: number): number[] => Array.from({ length: 100 }, () => ms);

/** m1 and m2 are 1 ms apart, and both have measured `samplesMs` to m3. */
function withThird(
  samplesMs: readonly number[],
  { heartbeatMs, electionMs } = suitableTimeouts(0),
  third: Partial<MemberState> = {},
): ClusterState {
  const flags = { "heartbeat-interval": `${heartbeatMs}`, "election-timeout": `${electionMs}` };
  const deep = deepObservations({ settings: { value: new Map(Object.entries(flags)) } });
  const near = (id: number, other: number): MemberState => {
    const lines = [...histogram(other, steady(1)), ...histogram(3, samplesMs)];
    return member(id, { deep, metrics: { value: new Metrics(lines.join("\n")) } });
  };
  return cluster([near(1, 2), near(2, 1), member(3, { deep, ...third })]);
}

const findingsOf = (state: ClusterState): string[] =>
  diagnose(state, [peers, timeouts]).findings.map(({ problem, next }) => `${problem}: ${next[0]}`);

test("lists each round trip, and the timeouts for the longest", () => {
  assert.deepEqual(roundTripLines(reportRoundTrips(withThird(steady(151)))!), [
    "Round trips: m1 <-> m2 1.0 ms, m1 <-> m3 151 ms, m2 <-> m3 151 ms",
    "Suitable timeouts: --heartbeat-interval=150 --election-timeout=1500",
  ]);
  assert.equal(reportRoundTrips(cluster([member(1)])), undefined);
});

test("warns of timeouts that are too short, and not of those that it advises", () => {
  assert.deepEqual(findingsOf(withThird(steady(151))), [
    "a round trip between m1 and m3 takes 151 ms, for which --election-timeout is too short on m1, m2, m3: " +
      "restart the members one by one with --heartbeat-interval=150 --election-timeout=1500",
  ]);
  for (const ms of [0.2, 60, 110, 151, 219, 400, 1000]) {
    assert.deepEqual(findingsOf(withThird(steady(ms), suitableTimeouts(ms))), [], `${ms} ms`);
  }
});

test("a distant read replica or one long pause needs no longer timeouts", () => {
  assert.deepEqual(findingsOf(withThird(steady(400), undefined, { isReadReplica: true })), []);
  assert.deepEqual(findingsOf(withThird([...steady(1), 60_000])), []);
});

test("reports spikes on a distant link", () => {
  const state = withThird([...steady(300), ...steady(1500).slice(90)], suitableTimeouts(450));
  assert.match(findingsOf(state).join(), /^10 of 110 round trips to m3 took over 0\.8192 s/);
});

test("does not pass timeouts that the first few round trips put in doubt", () => {
  const early = (ms: number) => diagnose(withThird([ms, ms]), [timeouts]);
  assert.deepEqual([early(250).findings.length, early(250).gaps.length], [0, 1]);
  assert.deepEqual(early(1), { findings: [], gaps: [] });
});
