// @minutes 20
import { test } from "node:test";
import { findSkipReason, withCluster } from "./mixed-cluster.ts";
import { runRoundTrip, runRoundTripOn } from "./round-trip.ts";

for (const version of ["3.5.15", "3.5", "3.6"] as const) {
  test(
    `Kvorum takes over etcd ${version}, gives it back, and takes it again`,
    { skip: await findSkipReason(version) },
    (t) => runRoundTripOn(version, (stage) => t.diagnostic(stage)),
  );
}

test(
  "Kvorum takes over etcd 3.7, gives it back, and takes it again",
  { skip: await findSkipReason("3.7") },
  (t) =>
    withCluster({ isSecure: true }, (mixed) => runRoundTrip(mixed, (stage) => t.diagnostic(stage))),
);
