import assert from "node:assert/strict";
import { test } from "node:test";
import type { MigrationDetails } from "@kvorum/proto";
import { membersDown } from "./checks/membership.ts";
import { migration, withoutIgnoredPeerSymptoms } from "./checks/migration.ts";
import { isUnsafe } from "./diagnose.ts";
import type { ClusterState, MemberState } from "./observations.ts";
import { cluster, down, member, memberStatus } from "./testing/observations.ts";

const etcd = member(2, {
  about: undefined,
  status: { value: memberStatus(2, { version: "3.6.8" }) },
});
const usage = { hasAuth: true, hasAlarm: false };
const ignoredPeers = [{ id: "2", version: "3.6.8" }];

function mixed(details: Partial<MigrationDetails>, peer: MemberState): ClusterState {
  const own = { name: "m1", isShadow: false, verifiedRevision: 1, ...details };
  const kvorum = member(1, { about: { ...member(1).about!, migration: own } });
  return { ...cluster(), members: [kvorum, peer] };
}

const advise = (state: ClusterState): string =>
  migration
    .examine(state)
    .flatMap((result) => ("next" in result ? result.next : []))
    .join("; ");

test("an older etcd member is reported only once auth is enabled", () => {
  assert.equal(advise(mixed({ usage: { ...usage, hasAuth: false } }, etcd)), "");
  assert.match(advise(mixed({ usage }, etcd)), /auth disable; or convert m2 .* to etcd 3\.6\.11/);
});

test("an ignored member is reported even if it serves no clients, and the network is not blamed", () => {
  for (const peer of [etcd, { ...down(2), about: undefined }]) {
    const state = mixed({ usage, ignoredPeers }, peer);
    assert.match(advise(state), /^convert m2 .* to etcd 3\.6\.11/);
    const finding = { where: "m2", severity: "critical", problem: "", next: [] } as const;
    const findings = ["links", "alarms"].map((check) => ({ ...finding, check }));
    assert.deepEqual(withoutIgnoredPeerSymptoms(findings, state), findings.slice(1));
  }
});

test("a password that was removed through etcd does not stop the migration", () => {
  const state = mixed({ usage: { ...usage, hasAuth: false }, emptyPasswords: 1 }, etcd);
  const [finding, ...others] = migration.examine(state);
  assert.ok(finding !== undefined && "problem" in finding, "it is still reported");
  assert.deepEqual([isUnsafe({ ...finding, check: "migration" }), others], [false, []]);
});

test("no upgrade is advised while the cluster version is 3.4", () => {
  const advice = advise(mixed({ usage, ignoredPeers, etcdVersion: "3.4.0" }, etcd));
  assert.match(advice, /^convert m2 .* migrate switch --all-at-once$/);
});

test("the advice for a member that is down names the service that the switch has kept", () => {
  const adviseRestart = (...services: string[]): string => {
    const up = services.map((service, i) =>
      member(i + 1, { about: { ...member(1).about!, service } }),
    );
    return JSON.stringify(membersDown.examine(cluster([...up, down(3)])));
  };
  assert.match(adviseRestart("etcd", "etcd"), /systemctl restart etcd"/);
  assert.match(adviseRestart("etcd@m1", "etcd@m2"), /systemctl restart '?etcd@m3/);
  assert.match(adviseRestart("etcd", "kvorum"), /start the member again/);
});
