import assert from "node:assert/strict";
import { test } from "node:test";
import { migration } from "./checks/migration.ts";
import { securitySettings } from "./checks/security-settings.ts";
import { diagnose } from "./diagnose.ts";
import { type EtcdFlags, withoutInheritedDifferences } from "./inherited-differences.ts";
import type { MemberState } from "./observations.ts";
import { linked } from "./testing/linked-members.ts";
import { cluster, deepObservations, member } from "./testing/observations.ts";

const withFlags = (flags: EtcdFlags) =>
  deepObservations({ settings: { value: new Map(Object.entries(flags)) } });
const etcd = (id: number, flags: EtcdFlags): MemberState =>
  member(id, { about: undefined, clientUrls: [`https://m${id}:2379`], deep: withFlags(flags) });
const converted = (id: number, crl = "none"): MemberState =>
  linked(id, {
    about: {
      migration: { name: `m${id}`, isShadow: false, verifiedRevision: 1 },
      security: { "client-crl-file": crl },
    },
    deep: withFlags({ "max-txn-ops": "128" }),
  });

function listBlamed(before: EtcdFlags | undefined, ...members: MemberState[]): string[] {
  const state = cluster(members);
  const diagnosis = diagnose(state, [migration, securitySettings]);
  assert.notDeepEqual(diagnosis.findings, []);
  return withoutInheritedDifferences(diagnosis, state, members[0]!, before).findings.map(
    ({ where }) => where,
  );
}

test("a flag that differs from the last etcd member's counts unless the conversion has kept it", () => {
  const members = [converted(1), converted(2), etcd(3, { "max-txn-ops": "512" })];
  assert.deepEqual(listBlamed({}, ...members), []);
  assert.deepEqual(listBlamed({ "max-txn-ops": "0x80" }, ...members), []);
  assert.deepEqual(listBlamed({ "max-txn-ops": "512" }, ...members), ["m1"]);
  assert.deepEqual(listBlamed(undefined, ...members), ["m1"]);
});

test("a missing security setting counts, but the contents of its file do not", () => {
  assert.deepEqual(listBlamed({}, converted(1, "1 aa"), converted(2, "2 bb")), []);
  assert.deepEqual(listBlamed({}, converted(1), converted(2, "2 bb")), ["cluster"]);
});

test("different lists are found before the first conversion", () => {
  const count = (...lists: string[]): number =>
    diagnose(cluster(lists.map((list, i) => etcd(i + 1, { "cipher-suites": list }))), [
      securitySettings,
    ]).findings.length;
  assert.deepEqual([count("a,b", "b,a"), count("a,b", "a")], [0, 1]);
});
