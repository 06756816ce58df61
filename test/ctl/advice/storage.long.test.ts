/** Causes the findings about space, memory and settings, and follows their advice. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { test } from "node:test";
import { putOp } from "@kvorum/client";
import { connect, startCluster } from "../../client/connect.ts";
import { type Ctl, kvorumctl } from "../../harness/ctl.ts";
import { goTools } from "../../harness/go-tools.ts";
import { waitFor } from "../../harness/wait-for.ts";
import { faultFlag } from "../doctor-helpers.ts";
import { findCommand, unwrap, WAIT, waitForFinding, waitUntilCleared } from "./operator.ts";

const VALUE_BYTES = 100_000;

async function follow(ctl: Ctl, advice: string, start: string): Promise<void> {
  const [, ...args] = await findCommand(advice, `kvorumctl ${start}`);
  await ctl.out(...args);
}

const waitUntilWell = (ctl: Ctl): Promise<string> =>
  waitFor(() => ctl.out("status"), "a healthy cluster", WAIT);

test("a compaction ends the warning about the quota, and the alarm", async (t) => {
  const flags = { "quota-backend-bytes": String(100 * VALUE_BYTES), "early-compaction-keep": "0" };
  const cluster = await startCluster(t, { size: 1, kind: "kvorum", flags });
  const [ctl, client] = [kvorumctl(cluster.endpoints), connect(t, cluster)];
  const write = async (count: number): Promise<void> => {
    for (let i = 0; i < count; i++)
      await client.kv.put({ key: "key", value: randomBytes(VALUE_BYTES) });
  };
  await write(80);
  await follow(ctl, await waitForFinding(ctl, /% of its quota/), "compaction");
  await waitUntilWell(ctl);

  await assert.rejects(write(200), /database space exceeded/);
  await follow(ctl, await waitForFinding(ctl, /alarm NOSPACE/), "compaction");
  await waitUntilWell(ctl);
  await write(1);
});

test("a history that is never compacted is compacted, now and from now on", async (t) => {
  const cluster = await startCluster(t, { size: 1, kind: "kvorum" });
  const [ctl, { kv }] = [kvorumctl(cluster.endpoints), connect(t, cluster)];
  for (let round = 1; round <= 100; round++) {
    const put = (_: unknown, i: number) => kv.put({ key: `key${i}`, value: String(round) });
    await Promise.all(Array.from({ length: 100 }, put));
  }
  const advice = await waitForFinding(ctl, /the history is not being compacted/, "doctor");
  await follow(ctl, advice, "config set auto-compaction-retention");
  await follow(ctl, advice, "compaction");
  await waitUntilCleared(ctl, "compaction");
  assert.equal(await ctl.out("get", "--prefix", "key", "--print-value-only"), "100\n".repeat(100));
});

test("a database that will be full within a week gets room", async (t) => {
  const flags = { "quota-backend-bytes": String(1000 * VALUE_BYTES) };
  const cluster = await startCluster(t, { size: 1, kind: "kvorum", flags });
  const [ctl, { kv }, member] = [
    kvorumctl(cluster.endpoints),
    connect(t, cluster),
    cluster.member(0),
  ];
  await member.stop();
  member.env["NODE_OPTIONS"] = faultFlag("skip-hour.mjs");
  await member.start();
  let count = 0;
  const growForAnHour = async (): Promise<boolean> => {
    await kv.put({ key: `key${count++}`, value: randomBytes(10 * VALUE_BYTES) });
    process.kill(member.pid, "SIGURG");
    const metrics = await (await fetch(`${member.clientUrl}/metrics`)).text();
    return /^kvorum_db_hourly_growth_in_bytes [1-9]/m.test(metrics);
  };
  await waitFor(growForAnHour, "an estimate of the growth", WAIT);
  const advice = await waitForFinding(ctl, /its database grows by/, "doctor");
  await follow(ctl, advice, "compaction");
  await follow(ctl, advice.replace(" SIZE", " 8GiB"), "config set quota-backend-bytes");
  await waitUntilCleared(ctl, "growth");
  assert.equal((await kv.range({ key: "key", rangeEnd: "kez", countOnly: true })).count, count);
});

test("a fragmented etcd member is defragmented", async (t) => {
  const { skip } = await goTools("etcd");
  if (skip !== false) return t.skip(skip);
  const flags = { "quota-backend-bytes": String(200 * VALUE_BYTES) };
  const cluster = await startCluster(t, { size: 1, kind: "etcd", flags });
  const [ctl, { kv }] = [kvorumctl(cluster.endpoints), connect(t, cluster)];
  for (let i = 0; i < 110; i++) await kv.put({ key: "key", value: randomBytes(VALUE_BYTES) });
  const { header } = await kv.put({ key: "key", value: "last" });
  await kv.compact({ revision: header!.revision, physical: true });
  // bbolt counts the pages as free only after later commits.
  await waitFor(
    async () => {
      await kv.put({ key: "other" });
      return (await ctl.run(["doctor"], WAIT)).stdout.includes("is free space");
    },
    "free pages",
    WAIT,
  );
  await follow(ctl, await waitForFinding(ctl, /is free space/, "doctor"), "defrag");
  await waitUntilCleared(ctl, "fragmentation");
  assert.equal(await ctl.out("get", "key"), "key\nlast\n");
});

test("a member whose memory is full accepts puts after a compaction, or with more memory", async (t) => {
  const flags = { "memory-limit": "128MiB", "early-compaction-keep": "0" };
  const cluster = await startCluster(t, { size: 1, kind: "kvorum", flags });
  const [ctl, client, member] = [
    kvorumctl(cluster.endpoints),
    connect(t, cluster),
    cluster.member(0),
  ];
  await ctl.out("put", "key", "value");
  let count = 0;
  const fill = async (): Promise<string> => {
    const put = () => putOp(`/fill/${count++}${"x".repeat(8000)}`, "");
    await assert.rejects(async () => {
      for (;;)
        await client
          .txn()
          .success(...Array.from({ length: 50 }, put))
          .commit();
    }, /near its memory limit/);
    return waitForFinding(ctl, /so the cluster rejects puts/);
  };
  const assertWritable = async (): Promise<void> => {
    await waitUntilCleared(ctl, "memory-budget");
    await ctl.out("put", "other", "value");
    assert.equal(await ctl.out("get", "key"), "key\nvalue\n");
  };
  const advice = await fill();
  await follow(ctl, advice, "compaction");
  await follow(ctl, advice, "du");
  await ctl.out("del", "--prefix", "/fill/", "--in-batches");
  await ctl.out("compaction", String((await cluster.statusOf(member)).revision));
  await assertWritable();

  assert.match(unwrap(await fill()), /restart it with more memory or a higher --memory-limit/);
  await member.stop();
  member.flags["memory-limit"] = "512MiB";
  await member.start();
  await assertWritable();
});

test("settings that differ are aligned while the cluster serves", async (t) => {
  const cluster = await startCluster(t, { size: 3, kind: "kvorum" });
  const ctl = kvorumctl(cluster.endpoints);
  const restartWith = async (index: number, flags: Record<string, string>): Promise<void> => {
    const member = cluster.member(index);
    await member.stop();
    Object.assign(member.flags, flags);
    await member.start();
    await ctl.out("put", "key", "value");
  };
  await restartWith(2, {
    "audit-log": join(cluster.dir, "audit2"),
    "quota-backend-bytes": "1000000000",
  });
  assert.match(
    unwrap(await waitForFinding(ctl, /--audit-log differs/)),
    /set --audit-log on m0, m1 too, and restart one member at a time/,
  );
  for (const i of [0, 1]) await restartWith(i, { "audit-log": join(cluster.dir, `audit${i}`) });
  await waitUntilWell(ctl);

  const advice = await waitForFinding(ctl, /--quota-backend-bytes differs/, "doctor");
  await follow(ctl, advice, "config set quota-backend-bytes");
  const isAligned = async () => !(await ctl.run(["doctor"], WAIT)).stdout.includes("differs");
  await waitFor(isAligned, "equal settings", WAIT);
  await waitUntilWell(ctl);
});
