/** Tests what clients see of a follower with a small heap, and of a live restore that exceeds the memory. */
import assert from "node:assert/strict";
import { connect } from "node:http2";
import { join } from "node:path";
import { test } from "node:test";
import { createClient } from "@kvorum/client";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import type { Member } from "../harness/member.ts";
import { waitFor } from "../harness/wait-for.ts";
import { AgedStore } from "./aged-store.ts";
import { emulateLimit } from "./emulated-limit.ts";
import { openWatchStream, watchFrame } from "./watch-frames.ts";

const skip = process.platform !== "linux" && "measuring members needs /proc";
const LONG_WAIT = { timeoutMs: 120_000, intervalMs: 20 };
const PADDING = "x".repeat(2000);

async function post({ clientUrl }: Member, path: string, request: object): Promise<string> {
  const response = await fetch(clientUrl + path, { method: "POST", body: JSON.stringify(request) });
  return `${response.status} ${await response.text()}`;
}

test("a follower with a small heap drops leaked watchers before it stops writes", async (t) => {
  const cluster = await Cluster.create({ size: 2, flags: { "enable-v2": "true" } });
  const [large, small] = [cluster.member(0), cluster.member(1)];
  large.flags["leader-priority"] = "1";
  small.env["NODE_OPTIONS"] = "--max-old-space-size=96 --max-semi-space-size=1";
  await cluster.startAll();
  const client = createClient({ endpoints: [large.endpoint], commandTimeoutMs: 60_000 });
  const session = connect(small.clientUrl);
  t.after(() => {
    client.close();
    session.destroy();
    return cluster.dispose();
  });
  const status = async (): Promise<string> =>
    (await kvorumctl(cluster.endpoints).run(["status"])).stdout.replace(/\s+/g, " ");

  const stream = openWatchStream(session);
  const frames = Buffer.concat(Array.from({ length: 100 }, () => watchFrame(PADDING)));
  let evictions = 0;
  stream.on("data", (chunk: Buffer) => (evictions += Number(chunk.includes("not enough memory"))));
  const leak = async (): Promise<boolean> => {
    if (stream.writableLength === 0) stream.write(frames);
    const metrics = await (await fetch(`${small.clientUrl}/metrics`)).text();
    return /^kvorum_memory_rejections_total\{request="watch"\} [1-9]/m.test(metrics);
  };
  await waitFor(leak, "a held watcher", LONG_WAIT);
  assert.match(await post(small, "/v3/kv/put", { key: "YQ==" }), /^200/);
  assert.match(await status(), /rejects new watchers/);

  // The keys of a lease are on the heap.
  const leases: bigint[] = [];
  const grow = async (): Promise<boolean> => {
    if (large.hasLogged("rejecting puts")) return true;
    const { ID: lease } = await client.lease.grant({ TTL: 3600 });
    leases.push(lease);
    const put = (i: number) => client.kv.put({ key: `${lease}/${i}/${PADDING.repeat(10)}`, lease });
    await Promise.all([0, 1, 2, 3, 4].map(put));
    return false;
  };
  await waitFor(grow, "a rejected write", LONG_WAIT);
  assert.ok(small.hasLogged("canceled the newest watchers") && evictions > 0);
  const rejected = /^429 .*not enough memory.*m1.*heap limit of 96 MiB/;
  for (const [path, request] of [
    ["/v3/kv/put", { key: "YQ==" }],
    ["/v3/kv/txn", { success: [{ request_put: { key: "YQ==" } }] }],
    ["/v3/lease/grant", { TTL: 60 }],
    ["/v3/lock/lock", { name: "YQ==", lease: String(leases[0]) }],
    ["/v3/election/campaign", { name: "YQ==", lease: String(leases[0]) }],
  ] as const) {
    assert.match(await post(large, path, request), /not enough memory/, path);
  }
  assert.match(await post(small, "/v3/kv/put", { key: "YQ==" }), rejected);
  const v2 = await fetch(`${large.clientUrl}/v2/keys/a?value=1`, { method: "PUT" });
  assert.match(await v2.text(), /not enough memory/);
  assert.match(await post(small, "/v3/kv/deleterange", { key: "YQ==" }), /^200/);
  await client.lease.keepAliveOnce(leases[0]!);
  assert.match(await status(), /so the cluster rejects puts/);

  for (const lease of leases) await client.lease.revoke(lease);
  await client.kv.compact({ revision: (await cluster.statusOf(large)).revision });
  await waitFor(() => client.kv.put({ key: "a" }), "writes to be accepted", LONG_WAIT);
});

test("a live restore that does not fit into memory fails without a change", { skip }, async (t) => {
  const cluster = await Cluster.create({ size: 1 });
  const limit = emulateLimit(cluster.members, 512);
  await cluster.startAll();
  const client = createClient({ endpoints: [cluster.endpoints], commandTimeoutMs: 60_000 });
  t.after(() => {
    client.close();
    return cluster.dispose();
  });
  const store = new AgedStore({ seed: 1, kinds: ["long"], longKeyBytes: 4000 });
  await store.fill(client);
  const dir = makeTempDir("restore");
  const run = (...args: string[]) =>
    kvorumctl(cluster.endpoints).run(["snapshot", ...args], { cwd: dir, timeoutMs: 300_000 });
  assert.equal((await run("save", join(dir, "full.db"))).code, 0);
  const { code, stderr } = await run("restore", "--live", "--yes", join(dir, "full.db"));
  assert.notEqual(code, 0);
  assert.match(stderr, /not enough memory.*restore the snapshot offline/);
  await store.verify(client);
  t.diagnostic(await limit.check());
});
