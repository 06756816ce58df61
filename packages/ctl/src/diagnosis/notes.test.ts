import assert from "node:assert/strict";
import { test } from "node:test";
import { isHealthy } from "./diagnose.ts";
import { withNotes } from "./notes.ts";
import { cluster, member } from "./testing/observations.ts";

test("the latest early compaction that any member knows of is a note, not a finding", () => {
  const timeMs = cluster([]).now - 300_000;
  const reporting = (id: number, cause: string, revision: number) => {
    const earlyCompaction = { cause, revision, keptRevisions: 1200, timeMs };
    const versions = { version: "0.7.0", clusterVersion: "0.6.0" };
    return member(id, { about: { ...versions, certificates: [], earlyCompaction } });
  };
  const clean = { findings: [], gaps: [] };
  const members = [member(1), reporting(2, "quota", 40), reporting(3, "memory", 90)];
  const diagnosis = withNotes(clean, cluster(members));
  assert.deepEqual(
    diagnosis.notes?.map(({ text }) => text),
    [
      "an early compaction to revision 90 shortened the retention to 1,200 revisions 5m ago, because the memory was nearly exhausted",
    ],
  );
  assert.ok(isHealthy(diagnosis));
  assert.deepEqual(withNotes(clean, cluster([member(1)])).notes, []);
});
