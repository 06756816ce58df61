/** Tests the client library and kvorumctl's login against scripted members that are distant or stalled. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { createClient, NoLeaderError } from "@kvorum/client";
import * as rpc from "@kvorum/proto";
import { ScriptedServer } from "../../packages/client/src/testing/scripted-server.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { startLinkRelay } from "../harness/link-relay.ts";

const never = new Promise<never>(() => undefined);

/** Resolves to the endpoint. */
async function serve(t: TestContext, server: ScriptedServer, roundTripMs = 0): Promise<string> {
  const port = Number((await server.start()).endpoint.split(":")[1]);
  const relay = await startLinkRelay({ host: "127.0.0.1", port }, { roundTripMs });
  t.after(() => server.stop());
  t.after(() => relay.close());
  return `127.0.0.1:${relay.port}`;
}

function leaderless(memberId: bigint): ScriptedServer {
  const status = rpc.StatusResponse.create({ header: rpc.ResponseHeader.create({ memberId }) });
  return new ScriptedServer().unary(rpc.Maintenance.status, () => status);
}

test("a distant member is not reported as missing when there is no leader", async (t) => {
  const far = await serve(t, leaderless(2n), 400);
  const members = [
    rpc.Member.create({ ID: 1n, name: "near" }),
    rpc.Member.create({ ID: 2n, name: "far", clientURLs: [`http://${far}`] }),
    rpc.Member.create({ ID: 3n, name: "down", clientURLs: ["http://127.0.0.1:1"] }),
  ];
  const near = leaderless(1n)
    .unary(rpc.Cluster.memberList, () => rpc.MemberListResponse.create({ members }))
    .unary(rpc.KV.range, () => never);
  const client = createClient({ endpoints: [await serve(t, near)], failFast: true });
  t.after(() => client.close());
  await client.cluster.memberList();
  await assert.rejects(client.kv.range({}, { timeoutMs: 100 }), ({ cause }: Error) => {
    assert.ok(cause instanceof NoLeaderError);
    assert.deepEqual(cause.missing, ["down"]);
    return true;
  });
});

test("a call waits for a distant endpoint to connect, instead of using a stalled one", async (t) => {
  const stalled = leaderless(1n).unary(rpc.KV.range, () => never);
  const healthy = new ScriptedServer().unary(rpc.KV.range, () =>
    rpc.RangeResponse.create({ count: 1 }),
  );
  const [endpoint, far] = [await serve(t, stalled), await serve(t, healthy, 400)];
  const client = createClient({ endpoints: [endpoint, far] });
  t.after(() => client.close());
  await client.maintenance.status(endpoint);
  await assert.rejects(client.kv.range({}, { endpoint, timeoutMs: 100 }), /deadline/);
  assert.equal((await client.kv.range({}, { timeoutMs: 20_000 })).count, 1);
});

test("a login that one member leaves unanswered is sent to the others", async (t) => {
  let logins = 0;
  const member = (): ScriptedServer =>
    new ScriptedServer()
      .unary(rpc.Auth.authenticate, () =>
        ++logins === 1 ? never : rpc.AuthenticateResponse.create({ token: "token" }),
      )
      .unary(rpc.KV.put, () => rpc.PutResponse.create());
  const ctl = kvorumctl([await serve(t, member()), await serve(t, member())].join(","));
  assert.equal(await ctl.out("put", "a", "b", "--user=u:p", "--command-timeout=20s"), "OK\n");
});
