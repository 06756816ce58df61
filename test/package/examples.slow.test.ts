/** Runs the unmodified programs of examples/ through faults. examples.long.test.ts adds etcd, slow links and other restores. */
import { describe } from "node:test";
import * as faults from "./examples/scenarios.ts";

const IS_LONG = process.env["KVORUM_TEST_LONG"] !== undefined;

describe("the examples", () =>
  faults.testExamples(
    { kind: "kvorum", ttlSeconds: 10 },
    {
      "a rolling restart, and lose nothing": faults.rollingRestart,
      "a stall shorter than the TTL, and lose nothing": faults.shortStall,
      "a stall longer than the TTL": faults.longStall,
      "a revocation during the leader's write": faults.revokedLeader,
      ...(IS_LONG && { "a restore that lowers the revision": faults.restoreOlder("offline") }),
      "a live restore": faults.restore("live"),
      ...(IS_LONG && { "a loss of quorum longer than the TTL": faults.lostQuorum }),
    },
  ));
