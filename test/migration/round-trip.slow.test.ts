import { test } from "node:test";
import { findSkipReason, withCluster } from "./mixed-cluster.ts";
import { runRoundTrip } from "./round-trip.ts";

test(
  "Kvorum takes over etcd 3.7, gives it back, and takes it again",
  { skip: await findSkipReason("3.7") },
  (t) =>
    withCluster({ isSecure: true }, (mixed) => runRoundTrip(mixed, (stage) => t.diagnostic(stage))),
);
