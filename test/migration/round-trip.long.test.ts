import { test } from "node:test";
import { findSkipReason } from "./mixed-cluster.ts";
import { runRoundTripOn } from "./round-trip.ts";

for (const version of ["3.5.15", "3.5", "3.6"] as const) {
  test(
    `Kvorum takes over etcd ${version}, gives it back, and takes it again`,
    { skip: await findSkipReason(version) },
    (t) => runRoundTripOn(version, (stage) => t.diagnostic(stage)),
  );
}
