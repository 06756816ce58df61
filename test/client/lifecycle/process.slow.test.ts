/** Checks, in a process of its own, that the library frees its memory and lets the process exit. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { runExample } from "../../harness/code-examples.ts";
import { startCluster } from "../connect.ts";

const member = (await startCluster({ after }, { size: 1 })).member(0);

async function run(code: string): Promise<string> {
  const result = await runExample(`import * as lib from "@kvorum/client";
    const client = lib.createClient({ endpoints: ["${member.endpoint}"] });
    ${code}`);
  assert.deepEqual([result.code, result.stderr], [0, ""]);
  return result.stdout;
}

test("a long-lived client, session and signal retain nothing that was canceled or closed", async () => {
  const output = await run(`
    import { queryObjects } from "node:v8";
    import { setTimeout as sleep } from "node:timers/promises";
    process.removeAllListeners("warning");
    const { signal } = new AbortController();
    const session = await client.session();
    const latch = new lib.LeaderLatch(client, "taken");
    await latch.lead();
    const follower = new lib.LeaderLatch(client, "taken");
    const ignore = () => {};
    async function round() {
      await client.withLock("a", async () => {}, { signal });
      await new lib.Mutex(session, "taken").lock({ signal, timeoutMs: 5 }).catch(ignore);
      await follower.lead({ signal, timeoutMs: 1 }).catch(ignore);
      await using mutex = new lib.Mutex(session, "b");
      await mutex.lock({ signal });
      await using member = await new lib.Group(client, "g").join("m", { signal });
      await using members = new lib.Group(client, "g").watch({ signal });
      await members.next();
      void members.next();
      using cache = await client.cache("g/", { signal });
      using watcher = client.watch({ key: "w", signal });
      await watcher.next();
      await using unread = client.lease.keepAlive(session.leaseId, { signal });
      session.onLost(ignore)();
      const queue = new lib.Queue(session, "q");
      await queue.add("item", { signal });
      await queue.process(async () => {}, { signal });
    }
    async function count(rounds) {
      for (let i = 0; i < rounds; i++) await round();
      await sleep(1000);
      return [Promise, WeakRef, Set, session.scope().constructor].map((type) => queryObjects(type));
    }
    const [before, after] = [await count(5), await count(60)];
    console.log(JSON.stringify(after.map((total, i) => total - before[i])));
    client.close();`);
  // A renewal or a probe may be in flight, but a leak adds at least one object in each of the 60 rounds.
  assert.ok(
    (JSON.parse(output) as number[]).every((growth) => growth < 50),
    output,
  );
});

for (const signal of ["SIGSTOP", "SIGKILL"]) {
  test(`cleanup that waits for a member after ${signal} does not keep the process alive`, async (t) => {
    t.after(() => member.running && member.resume());
    const output = await run(`
      const stop = new AbortController();
      await client.withLock("${signal}", async () => {
        process.kill(${member.pid}, "${signal}");
        stop.abort();
      }, { ttlSeconds: 3600, signal: stop.signal });
      setTimeout(() => console.log(process.getActiveResourcesInfo()), 20_000).unref();
      console.log("done");`);
    assert.equal(output, "done\n");
  });
}
