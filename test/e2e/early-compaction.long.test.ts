import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient, putOp } from "@kvorum/client";
import { startCluster } from "../client/connect.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { waitFor } from "../harness/wait-for.ts";

const QUOTA_BYTES = 16 * 1024 ** 2;

for (const [valueBytes, writers, role] of [
  [1_400_000, 1, "leader"],
  [500_000, 16, "follower"],
  [50_000, 64, "leader"],
  [256, 8, "follower"],
] as const) {
  test(`${writers} writers overwrite ten times the quota with ${valueBytes} bytes through a ${role}`, async (t) => {
    const cluster = await startCluster(t, { size: 3, kind: "kvorum" });
    const ctl = kvorumctl(cluster.endpoints);
    await ctl.out("config", "set", "quota-backend-bytes", "16MiB", "early-compaction-keep", "8");
    const leader = await cluster.leader();
    const { clientUrl } = cluster.members.find(
      (member) => (member === leader) === (role === "leader"),
    )!;
    const client = createClient({ endpoints: [clientUrl], commandTimeoutMs: 60_000 });
    t.after(() => client.close());
    const value = Buffer.alloc(valueBytes, "value");
    // Transactions keep the test's own cost low for small values.
    const count = valueBytes < 1000 ? 100 : 1;
    let written = 0;
    const write = async (key: string): Promise<void> => {
      const success = Array.from({ length: count }, (_, i) => putOp(`${key}/${i}`, value));
      for (; written < 10 * QUOTA_BYTES; written += count * valueBytes) {
        await (count === 1 ? client.kv.put({ key, value }) : client.kv.txn({ success }));
      }
    };
    await Promise.all(Array.from({ length: writers }, (_, i) => write(`/hot/${i % 4}`)));
    const { header } = await client.kv.range({ key: "a" });
    await client.kv.range({ key: "a", revision: header!.revision - 8 });
    assert.match(cluster.logs(10_000), /compacted early, because the quota/);
    assert.doesNotMatch(cluster.logs(10_000), /NOSPACE|failed to compact/);
    await ctl.out("config", "set", "quota-backend-bytes", "1GiB");
    const note = /Note: an early compaction.*retention.*the\s+quota/s;
    // The writers can overload the member, which fails `status` until that finding is out of date.
    const status = () => kvorumctl(clientUrl).out("status");
    assert.match(await waitFor(status, "a healthy status", { timeoutMs: 120_000 }), note);
    await client.kv.compact({ revision: header!.revision, physical: true });
    assert.doesNotMatch(await ctl.out("status"), note);
  });
}
