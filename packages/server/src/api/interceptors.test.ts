import assert from "node:assert/strict";
import { test } from "node:test";
import { KV, Lease, RangeResponse, Watch } from "@kvorum/proto";
import { serveApi } from "./testing/api-client.ts";
import { createScriptedMember } from "./testing/scripted-member.ts";

test("a stuck member rejects calls that require a leader, except lease renewals", async (t) => {
  const member = createScriptedMember({
    isStuck: true,
    range: () => RangeResponse.create(),
    leaseRenew: () => Promise.resolve(7),
  });
  const api = await serveApi(member);
  t.after(() => api.close());
  const [key, metadata] = [Buffer.from("k"), { hasleader: "true" }];
  const noLeader = { code: 14, text: "etcdserver: no leader" };
  assert.deepEqual(await api.failure(KV.put, { key }, metadata), noLeader);
  assert.deepEqual(await api.stream(Watch.watch, metadata).ended, noLeader);
  assert.equal((await api.call(KV.range, { key })).count, 0);
  const renewals = api.stream(Lease.leaseKeepAlive, metadata);
  for (let round = 0; round < 2; round++) {
    renewals.send({ ID: 1n });
    assert.equal((await renewals.next()).TTL, 7);
    member.loseLeader();
  }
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
