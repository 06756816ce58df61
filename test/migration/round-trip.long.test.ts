import { test } from "node:test";
import { findSkipReason, withCluster } from "./mixed-cluster.ts";
import { runRoundTrip } from "./round-trip.ts";

for (const version of ["3.5", "3.6"] as const) {
  test(
    `Kvorum takes over etcd ${version}, gives it back, and takes it again`,
    { skip: await findSkipReason(version) },
    (t) =>
      withCluster({ version, isSecure: true }, (mixed) =>
        runRoundTrip(mixed, (stage) => t.diagnostic(stage)),
      ),
  );
}
