import assert from "node:assert/strict";
import { test } from "node:test";
import { type DryRunSummary, formatDryRunSummary } from "@kvorum/proto";
import { readDryRun } from "./read-dry-run.ts";

const SUMMARY: DryRunSummary = {
  dataDir: "/var/lib/etcd",
  contents: "etcd",
  identity: { memberId: "a1", clusterId: "c2" },
  checks: [
    { subject: "disk", result: "warning", lacksSpaceToRevert: true },
    { subject: "listeners", result: "ok", heldUrl: "https://10.0.0.1:2379" },
    { subject: "peers", result: "failed", peerUrls: ["https://10.0.0.2:2380"] },
  ],
};

test("a dry run's summary overrides its sentences, and is not shown", () => {
  const lines = ["Plan: restart as member ff of cluster ff"];
  assert.deepEqual(readDryRun([...lines, formatDryRunSummary(SUMMARY)]), { ...SUMMARY, lines });
});

test("a plan without a summary is refused, and an early failure is shown", () => {
  assert.throws(() => readDryRun(["Plan: restart as member ff of cluster ff"]), /too old/);
  assert.deepEqual(readDryRun(["unknown flag"]), { lines: ["unknown flag"] });
});
