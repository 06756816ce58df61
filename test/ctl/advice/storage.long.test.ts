/** Causes the findings about space and settings, and follows their advice. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { test } from "node:test";
import { connect, startCluster } from "../../client/connect.ts";
import { type Ctl, kvorumctl } from "../../harness/ctl.ts";
import { waitFor } from "../../harness/wait-for.ts";
import { findCommand, unwrap, WAIT, waitForFinding } from "./operator.ts";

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
