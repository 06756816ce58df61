import assert from "node:assert/strict";
import { test } from "node:test";
import type { CatchUp } from "@kvorum/proto";
import { QUICK_CHECKS } from "../diagnose.ts";
import { diagnose } from "../testing/diagnose.ts";
import { CATCH_UP, cluster, member, memberStatus } from "../testing/observations.ts";

function findings(transfer: CatchUp): string[] {
  const leader = member(1, { about: { ...member(1).about!, catchUps: [transfer] } });
  const status = { value: memberStatus(2, { raftAppliedIndex: 200 }) };
  const diagnosis = diagnose(cluster([leader, member(2, { status }), member(3)]), QUICK_CHECKS);
  return diagnosis.findings.map(({ where, problem, next }) => `${where} ${problem} | ${next[0]}`);
}

test("status shows a transfer's progress, and why it cannot converge", () => {
  const { snapshot: _, ...fromLog } = CATCH_UP;
  assert.deepEqual(findings(CATCH_UP), [
    "m2 is catching up: receiving a snapshot at 4.0 MB/s, 50 MB of about 100 MB; about 20 s left | " +
      "wait until it has caught up: kvorumctl status --watch",
  ]);
  assert.match(
    findings({ ...fromLog, writeBytesPerSecond: 5e6, obstacle: "slow" }).join(),
    /^m2 cannot catch up, because the cluster writes 5.0 MB\/s: .* 900 entries \(10 MB\) behind \| give it a faster link/,
  );
  assert.match(
    findings({ ...CATCH_UP, obstacle: "lowDisk" }).join(),
    /space on the leader's disk$/,
  );
  assert.match(findings({ ...fromLog, writeBytesPerSecond: 5e6 }).join(), /^m2 has not gained/);
  assert.match(
    findings({ ...fromLog, bytesPerSecond: 0, obstacle: "failing", error: "status 413" }).join(),
    /^m2 cannot catch up, because its snapshots fail: status 413 \| .* proxy/,
  );
  assert.deepEqual(findings({ ...fromLog, bytesPerSecond: 0, obstacle: "stalled" }), []);
});
