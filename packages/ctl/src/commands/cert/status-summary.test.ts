import assert from "node:assert/strict";
import { test } from "node:test";
import type { MemberState } from "../../diagnosis/observations.ts";
import { cluster, down, member, NOW } from "../../diagnosis/testing/observations.ts";
import { managedMember, servedCertificate } from "../../diagnosis/testing/pki.ts";
import { summarize } from "./status-summary.ts";

const needsAttention = (other: MemberState): boolean =>
  summarize(cluster([managedMember(1), other]), { clients: [], unchecked: [] }).needsAttention;

test("an expired or overdue certificate, or an unchecked member, needs attention", () => {
  const overdue = managedMember(2, { certificates: [servedCertificate(7)] });
  const expiredEtcd = member(2, { about: undefined, certificateExpiry: NOW - 1 });
  assert.deepEqual([overdue, expiredEtcd, down(2)].map(needsAttention), [true, true, true]);
});

test("a rotation in progress, or a member of an older release, does not", () => {
  const rotation = { generation: 2, phase: "overlapping", ca: "aa" } as const;
  assert.deepEqual([managedMember(2, { rotation }), member(2)].map(needsAttention), [false, false]);
});

test("an application's expiring certificate is reported once, although several members see it", () => {
  const expiringClients = [{ name: "billing", notAfterMs: NOW + 3 * 86_400_000 }];
  const state = cluster([1, 2].map((id) => managedMember(id, { expiringClients })));
  const { findings } = summarize(state, { clients: [], unchecked: [] }).diagnosis;
  const problems = findings.map(({ problem }) => problem).filter((text) => /billing/.test(text));
  assert.deepEqual(problems, ["the client certificate of billing expires in 3d"]);
});

test("key holders are listed by name, like the members", () => {
  const keyHolders = ["m2", "m1"].map((name, id) => ({
    id: `${id}`,
    name,
    ca: "aa",
    isRemoved: false,
  }));
  const state = cluster([managedMember(1, { keyHolders })]);
  const summary = summarize(state, { clients: [], unchecked: [] });
  assert.deepEqual(summary.keyHolders, keyHolders.toReversed());
});
