/** Every failure that Kvorum may cause in a run in which its references do not. */
import type { Failure } from "./failure.ts";
import { STATES } from "./states/states.ts";

interface Exception {
  /** The names of disturbances, or of the factors of a combination. */
  readonly disturbances: readonly string[];
  readonly kind: Failure["kind"];
  readonly detail?: RegExp;
  readonly reason: string;
}

const OUTAGES = [
  "stalled-disk",
  "paused-process",
  "scan-after-restart",
  "rolling-restart",
  "restart-with-other-limits",
  ...Object.keys(STATES),
];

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
    disturbances: OUTAGES,
    kind: "ended watch",
    detail: /^watch with prev_kv: etcdserver: mvcc: required revision has been compacted$/,
    reason:
      "This watch is idle, so its client resumes it at the revision of its list, which both servers refuse after a compaction. Chance decides whether it is on the member that goes down.",
  },
  {
    disturbances: ["large-deletion"],
    kind: "unavailable",
    detail: /^new watch: context deadline exceeded$/,
    reason:
      "On both servers, a new watch waits behind the previous values on its stream, and the speed of the host decides whether it times out.",
  },
];
