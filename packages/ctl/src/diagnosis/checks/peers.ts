/** Detects high latency between members, from the round-trip times that they report. */
import { hexId } from "../../printers/table-data.ts";
import type { ClusterState, MemberState } from "../observations.ts";
import { type Check, type Finding, checkEachMember } from "../finding.ts";
import { slowSeries } from "../histogram.ts";
import { type Metrics, processStartTime } from "../metrics.ts";

/** Matches the threshold of the KvorumSlowPeer alert. */
const SLOW_ROUND_TRIP_SECONDS = 0.15;

export const peers: Check = {
  name: "peers",
  examine: (state) =>
    checkEachMember(
      state,
      ({ metrics }) => metrics,
      (metrics, member) => slowPeers(metrics, member, state),
    ),
};

function slowPeers(
  metrics: Metrics,
  { name }: MemberState,
  { members }: ClusterState,
): readonly Finding[] {
  const series = "etcd_network_peer_round_trip_time_seconds";
  return slowSeries(metrics, series, SLOW_ROUND_TRIP_SECONDS).flatMap(
    ({ labels, slow, total, seconds }) => {
      const peer = members.find(({ id }) => hexId(id) === labels["To"]);
      // The metrics of removed members are still reported.
      if (peer === undefined) return [];
      return [
        {
          where: name,
          severity: "warning",
          problem: `${slow} of ${total} round trips to ${peer.name} took over ${seconds} s`,
          since: processStartTime(metrics),
          next: [`check the network between ${name} and ${peer.name}, and the load of both`],
        },
      ];
    },
  );
}
