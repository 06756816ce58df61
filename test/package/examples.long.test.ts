/** Runs the programs of examples/ in the settings that examples.slow.test.ts omits. */
import { describe } from "node:test";
import { goTools } from "../harness/go-tools.ts";
import * as faults from "./examples/scenarios.ts";

const { skip } = await goTools("etcd", "etcdutl");
const COMMON = {
  "a stall longer than the TTL": faults.longStall,
  "a restore that lowers the revision": faults.restoreOlder("offline"),
  "a restore that raises the revision": faults.restoreOlder("bumped"),
  "a loss of quorum longer than the TTL": faults.lostQuorum,
};

describe("the examples on slow links", () =>
  faults.testExamples(
    { kind: "kvorum", ttlSeconds: 10, roundTripMs: 300 },
    {
      "a rolling restart, and lose nothing": faults.rollingRestart,
      ...COMMON,
      "a live restore": faults.restoreOlder("live"),
    },
  ));

describe("the examples with a long TTL", () =>
  faults.testExamples(
    { kind: "kvorum", ttlSeconds: 60 },
    {
      "an outage shorter than the TTL": faults.shortOutage,
      "a restore that keeps the leader": faults.restore("offline"),
    },
  ));

describe("the examples on etcd", { skip }, () =>
  faults.testExamples({ kind: "etcd", ttlSeconds: 10 }, COMMON),
);
