/** Checks of the round-trip times between members. */
import { hexId } from "../../printers/table-data.ts";
import { type Check, checkEachMember, CLUSTER, type Finding } from "../finding.ts";
import { type Metrics, processStartTime, slowSeries } from "../metrics.ts";
import { type ClusterState, type MemberState, valueOf } from "../observations.ts";
import {
  findLongestBetweenVoters,
  formatRoundTrip,
  formatTimeouts,
  listRoundTrips,
  ROUND_TRIP_METRIC,
  suitableTimeouts,
} from "../round-trips.ts";

/** Matches the threshold of the KvorumSlowPeer alert. */
const SLOW_ROUND_TRIP_SECONDS = 0.15;

/** Detects latency spikes between members. A link that is always slow is left to `timeouts`. */
export const peers: Check = {
  name: "peers",
  examine: (state) =>
    checkEachMember(
      state,
      ({ metrics }) => metrics,
      (metrics, member) => slowPeers(metrics, member, state),
    ),
};

function slowPeers(metrics: Metrics, member: MemberState, state: ClusterState): readonly Finding[] {
  const { name } = member;
  const links = listRoundTrips(state).filter(({ members }) => members.includes(member));
  return state.members.flatMap((peer) => {
    const usualMs = links.find(({ members }) => members.includes(peer))?.ms ?? 0;
    const threshold = Math.max(SLOW_ROUND_TRIP_SECONDS, (2 * usualMs) / 1000);
    return slowSeries(metrics, ROUND_TRIP_METRIC, threshold)
      .filter(({ labels }) => labels["To"] === hexId(peer.id))
      .map(({ slow, total, seconds }): Finding => {
        const problem = `${slow} of ${total} round trips to ${peer.name} took over ${seconds} s`;
        const since = processStartTime(metrics);
        const next = [`check the network between ${name} and ${peer.name}, and the load of both`];
        return { where: name, severity: "warning", problem, since, next };
      });
  });
}

/** Fewer samples may all come from the busy moments after a start. */
const SAMPLES_MIN = 5;
/** The lowest values, in round trips. They are below the suitable ones, so that noise does not bring the warning back. */
const ROUND_TRIPS_MIN = { "heartbeat-interval": 0.5, "election-timeout": 8 } as const;

/** Detects Raft timeouts that are too short for the distance between the voters. */
export const timeouts: Check = {
  name: "timeouts",
  examine: (state) => {
    const longest = findLongestBetweenVoters(listRoundTrips(state));
    if (longest === undefined) return [];
    const tooShort = Object.entries(ROUND_TRIPS_MIN).flatMap(([flag, roundTrips]) => {
      // An unknown value is NaN, which is never too short. The check `settings` reports that gap.
      const names = state.members
        .filter(({ deep }) => Number(valueOf(deep.settings)?.get(flag)) < roundTrips * longest.ms)
        .map(({ name }) => name);
      return names.length === 0 ? [] : `--${flag} is too short on ${names.join(", ")}`;
    });
    if (tooShort.length === 0) return [];
    if (longest.samples < SAMPLES_MIN) {
      return [
        { where: CLUSTER, reason: "too few round trips are measured; retry in five seconds" },
      ];
    }
    const [a, b] = longest.members;
    const problem = `a round trip between ${a.name} and ${b.name} takes ${formatRoundTrip(longest.ms)}, for which ${tooShort.join(", and ")}`;
    const next = [
      `restart the members one by one with ${formatTimeouts(suitableTimeouts(longest.ms))}`,
      "with --config-file, set both in that file, because flags beside it are ignored",
    ];
    return [{ where: CLUSTER, severity: "warning", problem, next }];
  },
};
