/** Detects high latency between members, from the round-trip times that they report. */
import { hexId } from "../../printers/rows.ts";
import type { ClusterFacts, MemberFacts } from "../observations.ts";
import { type Check, type Finding, ofEach } from "../finding.ts";
import { slowSeries } from "../histogram.ts";
import { type Metrics, startOf } from "../metrics.ts";

/** Matches the threshold of the KvorumSlowPeer alert. */
const ROUND_TRIP_SECONDS = 0.15;

export const peers: Check = {
  name: "peers",
  examine: (facts) =>
    ofEach(
      facts,
      ({ metrics }) => metrics,
      (metrics, member) => slowPeers(metrics, member, facts),
    ),
};

function slowPeers(
  metrics: Metrics,
  { name }: MemberFacts,
  { members }: ClusterFacts,
): readonly Finding[] {
  const series = "etcd_network_peer_round_trip_time_seconds";
  return slowSeries(metrics, series, ROUND_TRIP_SECONDS).flatMap(
    ({ labels, slow, total, seconds }) => {
      const peer = members.find(({ id }) => hexId(id) === labels["To"]);
      // The metrics of removed members are still reported.
      if (peer === undefined) return [];
      return [
        {
          where: name,
          severity: "warning",
          problem: `${slow} of ${total} round trips to ${peer.name} took over ${seconds} s`,
          since: startOf(metrics),
          next: [`check the network between ${name} and ${peer.name}, and the load of both`],
        },
      ];
    },
  );
}
