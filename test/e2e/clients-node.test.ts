/** Tests common calls of npm's etcd3, the usual Node.js client, while a member is killed and restarted. */
import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import { type Etcd3, isRecoverableError } from "etcd3";
import { Cluster } from "../harness/cluster.ts";
import { PermanentError, waitFor } from "../harness/wait-for.ts";

/** Kept short, because etcd3 can leak a timer of this length when a lock is released during a lease renewal. */
const LOCK_SECONDS = 5;

/** Retries an idempotent call on errors that etcd3 classifies as recoverable. */
async function retry<T>(call: () => Promise<T>): Promise<T> {
  const result = await waitFor(async () => {
    try {
      return { value: await call() };
    } catch (error) {
      if (error instanceof Error && isRecoverableError(error)) throw error;
      throw new PermanentError(String(error), { cause: error });
    }
  }, "a call to succeed");
  return result.value;
}

describe("npm's etcd3", () => {
  let cluster: Cluster;
  let client: Etcd3;

  before(async () => {
    cluster = await Cluster.start({ size: 3 });
    client = cluster.newClient();
  });

  after(async () => {
    client.close();
    await cluster.dispose();
  });

  test("puts, gets, lists, sorts and deletes", async () => {
    const namespaced = client.namespace("basic/");
    for (const [key, value] of Object.entries({ b: "2", a: "1", c: "3" })) {
      await namespaced.put(key).value(value);
    }
    assert.equal(await namespaced.get("a").string(), "1");
    assert.equal(await namespaced.get("nothing").string(), null);
    assert.deepEqual(await namespaced.getAll().strings(), { a: "1", b: "2", c: "3" });
    assert.deepEqual(await namespaced.getAll().sort("Value", "Descend").limit(2).keys(), [
      "c",
      "b",
    ]);
    assert.equal(await namespaced.getAll().count(), 3);
    assert.equal((await namespaced.delete().key("a").exec()).deleted, "1");
    assert.equal((await namespaced.delete().all().exec()).deleted, "2");
    assert.equal(await namespaced.getAll().count(), 0);
  });

  test("compares and swaps", async () => {
    const key = "swap";
    await client.put(key).value("old");
    const swap = (from: string, to: string): Promise<{ succeeded: boolean }> =>
      client.if(key, "Value", "==", from).then(client.put(key).value(to)).commit();
    assert.equal((await swap("old", "new")).succeeded, true);
    assert.equal((await swap("old", "newer")).succeeded, false);
    assert.equal(await client.get(key).string(), "new");
  });

  test("rejects what etcd rejects, with the same messages", async () => {
    await assert.rejects(client.put("").value("x").exec(), /key is not provided/);
    await assert.rejects(client.get("a").revision(999_999).exec(), /future revision/);
  });

  test("grants a lease with a key, and revokes it", async () => {
    const lease = client.lease(10);
    await lease.put("leased").value("here");
    assert.equal(await client.get("leased").string(), "here");
    await lease.keepaliveOnce();
    await lease.revoke();
    assert.equal(await client.get("leased").string(), null);
  });

  test("provides mutual exclusion with a lock", async () => {
    const other = cluster.newClient();
    await client
      .lock("mutex")
      .ttl(LOCK_SECONDS)
      .do(async () => {
        await assert.rejects(other.lock("mutex").ttl(LOCK_SECONDS).acquire(), /lock/i);
      });
    const second = await other.lock("mutex").ttl(LOCK_SECONDS).acquire();
    await second.release();
    other.close();
  });

  test("elects a leader", async () => {
    const election = client.election("boss", 10);
    const campaign = election.campaign("me");
    const observer = await election.observe();
    await waitFor(() => observer.leader() === "me", "the leader to be observed");
    await observer.cancel();
    await campaign.resign();
  });

  test("watches while a member is killed and restarted", async () => {
    const seen: string[] = [];
    const watcher = await client.watch().prefix("watched/").create();
    watcher.on("put", (kv) => seen.push(kv.value.toString()));
    const write = (value: string): Promise<unknown> =>
      retry(async () => client.put(`watched/${value}`).value(value));
    const waitForEvent = (value: string): Promise<unknown> =>
      waitFor(() => seen.includes(value), `the watch event for ${value}`);

    await write("before");
    await waitForEvent("before");
    const victim = await cluster.leader();
    await victim.kill();
    await write("while dead");
    await waitForEvent("while dead");
    await victim.start();
    await write("after");
    await waitForEvent("after");
    assert.deepEqual([...new Set(seen)], ["before", "while dead", "after"]);
    await watcher.cancel();
  });
});
