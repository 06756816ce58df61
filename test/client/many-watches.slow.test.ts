// @minutes 15
/** 50,000 watches start, resume and end together, with one stream each. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { burst, CALLS, startSecured } from "./burst.ts";

test("watches in a namespace survive a restart of their member, with mTLS and authentication", async (t) => {
  const { cluster, client } = await startSecured(t);
  const tenant = client.namespace("tenant/");
  const watchers = Array.from({ length: CALLS }, () => tenant.watch({ key: "config" }));
  await burst((index) => watchers[index]!.next());

  const resumed = burst(async (index) => (await watchers[index]!.next()).value?.events.length);
  await cluster.member(0).kill();
  await cluster.member(0).start();
  await tenant.kv.put({ key: "config", value: "" });
  assert.deepEqual(new Set(await resumed), new Set([1]));

  const ends = burst((index) =>
    watchers[index]!.next().then(
      () => "ended",
      () => "failed",
    ),
  );
  for (const watcher of watchers.slice(CALLS / 2)) watcher.cancel();
  await tenant.kv.put({ key: "other", value: "" });
  client.close();
  assert.deepEqual([...new Set(await ends)], ["failed", "ended"]);
});
