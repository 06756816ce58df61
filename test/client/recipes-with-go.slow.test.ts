/** Programs that use Go's experimental recipes interoperate with ours on the same barriers, queues and locks. */
import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import {
  Barrier,
  type Client,
  createClient,
  DoubleBarrier,
  keyMissing,
  prefixRange,
  putOp,
  Queue,
  RwLock,
  toText,
} from "@kvorum/client";
import { Cluster } from "../harness/cluster.ts";
import { goTools } from "../harness/go-tools.ts";
import { runCommand } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";

const tools = await goTools("recipes", "contender");
const ROUNDS = 10;

describe("recipes interoperate with Go programs", { skip: tools.skip }, () => {
  if (tools.skip !== false) return;
  const { recipes, contender } = tools.path;

  let cluster: Cluster;
  let client: Client;

  before(async () => {
    cluster = await Cluster.start({ size: 1 });
    client = createClient({ endpoints: [cluster.endpoints], commandTimeoutMs: 10_000 });
  });
  after(async () => {
    client.close();
    await cluster.dispose();
  });

  /** Runs a Go program and returns its output lines: `recipes` for barriers and queues (-do), `contender` for locks. */
  async function runGo(
    flags: Readonly<Record<string, string | number>>,
    ...values: readonly string[]
  ): Promise<string[]> {
    const program = "do" in flags ? recipes : contender;
    const args = Object.entries({ endpoints: cluster.endpoints, ...flags }).map(
      ([flag, value]) => `-${flag}=${value}`,
    );
    const result = await runCommand(program, [...args, ...values], { timeoutMs: 60_000 });
    assert.equal(result.code, 0, result.stderr);
    return result.stdout.split("\n").slice(0, -1);
  }

  function waitForKeyCount(prefix: string, count: number): Promise<boolean> {
    const range = { ...prefixRange(prefix), countOnly: true };
    const condition = async (): Promise<boolean> => (await client.kv.range(range)).count === count;
    return waitFor(condition, `${count} keys under ${prefix}`);
  }

  test("either client can hold a barrier that the other waits on", async () => {
    const barrier = new Barrier(client, "gate");
    await barrier.hold();
    const waiting = runGo({ do: "wait", name: "gate" });
    await barrier.release();
    await waiting;
    await runGo({ do: "hold", name: "gate" });
    const ours = barrier.wait();
    await runGo({ do: "release", name: "gate" });
    await ours;
  });

  test("a double barrier works whichever client enters or leaves last", async () => {
    const barrier = new DoubleBarrier(await client.session({ ttlSeconds: 20 }), "meet", 3);
    for (const isFirst of [true, false]) {
      const flags = { do: "enter", name: "meet", count: 3 };
      const early = isFirst ? barrier.enter() : undefined;
      if (isFirst) await waitForKeyCount("meet/waiters/", 1);
      const others = [runGo(flags), runGo(flags)];
      if (!isFirst) await waitForKeyCount("meet/waiters/", 2);
      await (early ?? barrier.enter());
      await barrier.leave();
      assert.deepEqual(await Promise.all(others), [
        ["entered", "left"],
        ["entered", "left"],
      ]);
      await waitForKeyCount("meet/waiters/", 0);
    }
  });

  test("both clients see the same order in a queue and a priority queue", async () => {
    const session = await client.session({ ttlSeconds: 20 });
    const plain = new Queue(session, "jobs");
    await runGo({ do: "add", name: "jobs" }, "a", "b");
    await plain.add("c");
    assert.equal(toText((await plain.take()).value), "a");
    assert.deepEqual(await runGo({ do: "take", name: "jobs", count: 2 }), ["b", "c"]);

    const urgent = new Queue(session, "urgent");
    await runGo({ do: "add", name: "urgent", priority: 5 }, "5a", "5b");
    await urgent.add("5c", { priority: 5 });
    await urgent.add("4", { priority: 4 });
    await runGo({ do: "add", name: "urgent", priority: 5 }, "5d");
    const take = { do: "take", name: "urgent", priority: 0, count: 2 };
    assert.deepEqual(await runGo(take), ["4", "5a"]);
    const rest = [await urgent.take(), await urgent.take(), await urgent.take()];
    assert.deepEqual(
      rest.map(({ value }) => toText(value)),
      ["5b", "5c", "5d"],
    );
  });

  test("each queue item goes to exactly one consumer across both clients", async () => {
    const queue = new Queue(await client.session({ ttlSeconds: 20 }), "crowd");
    const theirs = [1, 2].map(() => runGo({ do: "take", name: "crowd", count: ROUNDS }));
    const ours = Array.from({ length: ROUNDS }, async () => toText((await queue.take()).value));
    const values = Array.from({ length: 3 * ROUNDS }, (_, i) => String(i));
    for (const value of values) await queue.add(value);
    const taken = (await Promise.all([...theirs, Promise.all(ours)])).flat();
    assert.deepEqual(new Set(taken), new Set(values));
    assert.equal(taken.length, values.length);
  });

  test("a read-write lock excludes writers across both clients", async () => {
    const lock = new RwLock(await client.session({ ttlSeconds: 20 }), "shared");
    await lock.read.lock();
    const flags = { kind: "writer", name: "shared", guard: "guard", rounds: ROUNDS };
    const running = runGo(flags);
    await waitForKeyCount("shared/write/", 1);
    await lock.read.unlock();
    for (let round = 0; round < ROUNDS; round++) {
      await lock.write.lock();
      const guard = client.txn().if(keyMissing("guard")).success(putOp("guard", "ours"));
      assert.equal((await guard.commit()).succeeded, true, "mutual exclusion violated");
      await client.kv.deleteRange({ key: "guard" });
      await lock.write.unlock();
    }
    assert.deepEqual(await running, [`entered ${ROUNDS} times`]);
  });
});
