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

test("the dry run of release 0.6.0 is read from its sentences", () => {
  const lines = [
    "Directory: /var/lib/etcd (etcd's data, in use by process 7)",
    "Plan: convert etcd's data, and continue as member a1 of cluster c2",
    "warning  disk          converting and going back to etcd take 1 GB in /var/lib/etcd: free some space",
    "ok       listeners     https://10.0.0.1:2379 is held by the running member",
    "FAILED   peers         cannot query m2 (https://10.0.0.2:2380): no response",
  ];
  assert.deepEqual(readDryRun(lines), { ...SUMMARY, etcdVersion: undefined, lines });
});
