import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { connect, sharedCluster, text } from "../client/connect.ts";
import { type Decide, failNext, startFaultProxy } from "../failover/fault-proxy.ts";
import { waitFor } from "../harness/wait-for.ts";
import { inProcess } from "./in-process.ts";

const getCluster = sharedCluster({ size: 1 });

/** The key `k` starts with the value "old", and there are no leases. */
async function setUp(t: TestContext, decide?: Decide, hasIds = false) {
  const cluster = await getCluster();
  const client = connect(t, cluster);
  for (const { ID } of (await client.lease.leases()).leases) await client.lease.revoke(ID);
  await client.kv.put({ key: "k", value: "old" });
  const state = async (): Promise<string> =>
    `${text((await client.kv.get("k"))?.value)}, ${(await client.lease.leases()).leases.length} leases`;
  const proxy = decide && (await startFaultProxy(t, cluster.member(0).clientUrl, decide));
  if (proxy) proxy.dropsMetadata = !hasIds;
  return { ...inProcess(proxy?.endpoint ?? cluster.endpoints), state };
}

test("the key expires with its lease", async (t) => {
  const { out, state } = await setUp(t);
  const lease = (await out("put other v --ttl 5m -o template={{.lease}}")).trim();
  assert.match(await out(`lease timetolive ${lease} --keys`), /TTL\(300s\).*\[other\]/);
  assert.equal(await out("put k --ttl 2", "new"), "OK\n");
  await waitFor(async () => (await state()) === ", 1 leases", "the expiry");
});

test("a rejected put leaves no lease", async (t) => {
  const { ctl, state } = await setUp(t);
  for (const [line, error, input] of [
    ["put k --ttl 1h", /too large/, "x".repeat(1_700_000)],
    ["put k --ttl 1h", /larger than max/, "x".repeat(3_000_000)],
    ["put k --ttl 1h --max-request-bytes 9000000", /larger than max/, "x".repeat(3_000_000)],
    ["put missing --ignore-value --ttl 1h", /key not found/],
    ["put k v --ttl 1h -w table", /not supported/],
    ["put k v --ttl 1h -o template={{.x}}", /unknown field/],
    ["put k v --ttl 0", /at least 1s/],
    ["put k v --ttl 1.5s", /whole seconds/],
    ["put k v --ttl 99999999999", /too large lease TTL/],
    ["put k v --ttl 1h --lease 1", /omit --lease/],
    ["txn", /not --ttl/, "\nput k v --ttl 1h\n\n\n"],
  ] as const) {
    assert.match((await ctl(line, input)).stderr, error);
    assert.equal(await state(), "old, 0 leases", line);
  }
});

for (const [methods, fault, code, output, expected] of [
  [/Grant/, "lose response", 0, /^OK/, "new, 1 leases"],
  [/Grant|KeepAlive/, "lose response", 1, /the key was not written/, "old, 0 leases"],
  [/Lease/, "lose request", 1, /^Error: 127.*\nError: failed to grant.*\n$/, "old, 0 leases"],
  [/Put/, "lose response", 0, /^OK\nk\nold\n$/, "new, 1 leases"],
  [/Put|Range/, "lose response", 1, /is kept[^]*outcome is unknown/, "new, 1 leases"],
  [/Put/, "lose request", 1, /is kept[^]*outcome is unknown/, "old, 1 leases"],
] as const) {
  test(`${fault} of ${methods.source}: ${expected}`, async (t) => {
    const { ctl, state } = await setUp(t, (method) => (methods.test(method) ? fault : undefined));
    const result = await ctl("put k new --ttl 1h --prev-kv --command-timeout 2s");
    assert.match(result.stdout + result.stderr, output);
    assert.deepEqual([result.code, await state()], [code, expected], result.stderr);
  });
}

for (const method of ["LeaseGrant", "Put"]) {
  test(`with write IDs, a lost ${method} is resent`, async (t) => {
    const { out, state } = await setUp(t, failNext(method, "lose request", "lose response"), true);
    assert.equal(await out("put k new --ttl 1h --prev-kv"), "OK\nk\nold\n");
    assert.equal(await state(), "new, 1 leases");
  });
}

for (const [during, code, expected] of [
  ["LeaseGrant", 5, "old, 0 leases"],
  ["Put", 0, "new, 1 leases"],
] as const) {
  test(`a signal during ${during}: ${expected}`, async (t) => {
    const { ctl, state } = await setUp(t, (method) => {
      // The harness has handlers of its own, which would end the suite.
      if (method === during) process.listeners("SIGINT").at(-1)!("SIGINT");
      return undefined;
    });
    assert.deepEqual([(await ctl("put k new --ttl 1h")).code, await state()], [code, expected]);
  });
}
