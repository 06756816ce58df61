/** The oldest release that can be taken over while it runs. `pnpm test migration trip` covers the latest ones. */
import { test } from "node:test";
import { findSkipReason } from "./mixed-cluster.ts";
import { runRoundTripOn } from "./round-trip.ts";

test(
  "Kvorum takes over etcd 3.5.15, gives it back, and takes it again",
  { skip: await findSkipReason("3.5.15") },
  (t) => runRoundTripOn("3.5.15", (stage) => t.diagnostic(stage)),
);
