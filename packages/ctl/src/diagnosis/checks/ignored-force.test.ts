import assert from "node:assert/strict";
import { test } from "node:test";
import { diagnose, QUICK_CHECKS } from "../diagnose.ts";
import { cluster, down, member, memberStatus } from "../testing/observations.ts";

function forced(leader: bigint) {
  const about = { ...member(1).about!, isForceIgnored: true } as const;
  return member(1, { about, status: { value: memberStatus(1, { leader }) } });
}

test("an ignored --force-new-cluster is a finding without a leader, and a note with one", () => {
  const stuck = diagnose(cluster([forced(0n), down(2)]), QUICK_CHECKS);
  const finding = stuck.findings.find(({ where }) => where === "m1");
  assert.match(finding?.problem ?? "", /^ignored --force-new-cluster/);
  const healthy = diagnose(cluster([forced(1n), member(2), member(3)]), QUICK_CHECKS);
  assert.deepEqual(healthy.findings, []);
  assert.match(healthy.notes?.[0]?.text ?? "", /^m1 ignored --force-new-cluster/);
});
