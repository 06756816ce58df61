// @exclusive A new member must catch up while the application writes at a fixed rate.
/** Uses the release of etcd that other suites of this tier have built. */
import { test } from "node:test";
import { caseCount } from "../../packages/server/src/testing/cases.ts";
import { findSkipReason } from "./mixed-cluster.ts";
import { runRoundTripOn } from "./round-trip.ts";

const skip = await findSkipReason("3.7");

test("Kvorum takes over etcd 3.7, gives it back, and takes it again", { skip }, (t) =>
  runRoundTripOn("3.7", (stage) => t.diagnostic(stage), caseCount(1, 3)),
);
