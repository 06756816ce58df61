import assert from "node:assert/strict";
import { test } from "node:test";
import { diagnose, isUnsafe, QUICK_CHECKS } from "../diagnose.ts";
import { cluster, HEALTHY, member } from "../testing/observations.ts";

test("status reports a shortage of memory, which does not prevent a restart", () => {
  const usage = { neededBytes: 6e8, budgetBytes: 7e8, limitBytes: 1e9, watcherBytes: 4e8 };
  for (const [rejectsWrites, rejectsWatchers, expected] of [
    [false, false, /^warning: needs 600 MB of its 1.0 GB of heap; at 700 MB/],
    [true, true, /^critical: .*the cluster rejects puts/],
  ] as const) {
    const lowMemory = {
      kind: "heap",
      ...usage,
      isDataLarge: true,
      rejectsWrites,
      rejectsWatchers,
    } as const;
    const health = { ...HEALTHY, lowMemory };
    const about = { version: "0.9.0", clusterVersion: "0.9.0", certificates: [], health };
    const { findings } = diagnose(cluster([member(1, { about })]), QUICK_CHECKS);
    const finding = findings.find(({ check }) => check === "memory-budget")!;
    assert.match(`${finding.severity}: ${finding.problem}`, expected);
    assert.equal(isUnsafe(finding), false);
  }
});
