import assert from "node:assert/strict";
import { test } from "node:test";
import { KV, Lease, RangeResponse, Watch } from "@kvorum/proto";
import { serveApi } from "./testing/api-client.ts";
import { createScriptedMember } from "./testing/scripted-member.ts";

test("calls that require a leader are admitted during a handover, and end if it fails", async (t) => {
  const member = createScriptedMember({
    leaderId: 0n,
    expectsLeader: true,
    range: () => RangeResponse.create(),
    leaseRenew: () => Promise.resolve(7),
  });
  const api = await serveApi(member);
  t.after(() => api.close());
  const metadata = { hasleader: "true" };
  assert.equal((await api.call(KV.range, { key: Buffer.from("k") }, metadata)).count, 0);
  const renewals = api.stream(Lease.leaseKeepAlive, metadata);
  renewals.send({ ID: 1n });
  assert.equal((await renewals.next()).TTL, 7);
  member.loseLeader();
  assert.deepEqual(await renewals.ended, { code: 14, text: "etcdserver: no leader" });
});

test("a member that may be slow refuses only the clients that can fail over", async (t) => {
  const member = createScriptedMember({
    failoverReason: "lags",
    range: () => RangeResponse.create(),
  });
  const api = await serveApi(member);
  t.after(() => api.close());
  const key = Buffer.from("k");
  assert.deepEqual(await api.failure(KV.put, { key }, { "kvorum-failover": "true" }), {
    code: 14,
    text: "kvorum: use another member: lags",
  });
  assert.equal((await api.call(KV.range, { key }, { hasleader: "true" })).count, 0);
});

test("without a leader, a watch is rejected later than one whose client can fail over", async (t) => {
  const api = await serveApi(createScriptedMember({ leaderId: 0n }));
  t.after(() => api.close());
  const order: string[] = [];
  const watches = ["false", "true"].map(async (failover) => {
    const watch = api.stream(Watch.watch, { hasleader: "true", "kvorum-failover": failover });
    watch.send({ progressRequest: {} });
    assert.deepEqual(await watch.ended, { code: 14, text: "etcdserver: no leader" });
    order.push(failover);
  });
  await Promise.all(watches);
  assert.deepEqual(order, ["true", "false"]);
});
