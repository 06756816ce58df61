/** Every failure that Kvorum may cause in a run in which etcd does not. */
import type { DisturbanceName } from "./disturbances.ts";
import type { Failure } from "./failure.ts";

interface Exception {
  readonly disturbances: readonly DisturbanceName[];
  readonly kind: Failure["kind"];
  readonly detail?: RegExp;
  readonly reason: string;
}

const OUTAGES = [
  "stalled-disk",
  "paused-process",
  "scan-after-restart",
  "rolling-restart",
] as const;

export const EXCEPTIONS: readonly Exception[] = [
  {
    disturbances: OUTAGES,
    kind: "unavailable",
    reason:
      "Both servers fail requests to a member that is down, and chance decides whether one is in flight. The clients of the other members must make progress meanwhile.",
  },
  {
    disturbances: OUTAGES,
    kind: "ended watch",
    detail: /^new connection: etcdserver: no leader$/,
    reason:
      "Both servers refuse a new stream that requires a leader during an election, and chance decides whether one is opened then.",
  },
  {
    disturbances: ["large-deletion"],
    kind: "unavailable",
    detail: /^new watch: context deadline exceeded$/,
    reason:
      "On both servers, a new watch waits behind the previous values on its stream, and the speed of the host decides whether it times out.",
  },
];
