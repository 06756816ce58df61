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
    disturbances: ["large-deletion"],
    kind: "ended watch",
    detail: /^watch with prev_kv: .*compacted/,
    reason:
      "The previous values do not fit, and etcd exceeds the limit to send them. The watcher lists again, as after a compaction.",
  },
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
];
