import assert from "node:assert/strict";
import { once } from "node:events";
import { after, describe, test } from "node:test";
import { type EtcdError, EtcdErrors, type KeyValue } from "@kvorum/proto";
import { prefixRange, Queue, toText } from "@kvorum/client";
import { waitFor } from "../harness/wait-for.ts";
import { connect, startCluster } from "./connect.ts";

const cluster = await startCluster({ after }, { size: 1 });
const client = connect({ after }, cluster);

async function openQueue(name: string): Promise<Queue> {
  return new Queue(await client.session({ ttlSeconds: 5 }), name);
}

const valueOf = (item: KeyValue | undefined): string => toText(item?.value);

/** Waits until the queue has no keys but its items and the counters of its priorities. */
async function waitForOnlyItems(name: string, items: number): Promise<void> {
  const counts = async (): Promise<readonly number[]> => {
    const prefixes = [`${name}/`, `__${name}/held/`, `__${name}/done/`];
    const all = prefixes.map((prefix) =>
      client.kv.range({ ...prefixRange(prefix), countOnly: true }),
    );
    return (await Promise.all(all)).map(({ count }) => count);
  };
  await waitFor(
    async () => String(await counts()) === `${items},0,0`,
    `${items} items and no held or done keys`,
  );
}

describe("a queue", () => {
  test("delivers items in FIFO order", async () => {
    const queue = await openQueue("jobs");
    assert.equal(await queue.tryTake(), undefined);
    for (const value of ["a", "b", "c", "d"]) await queue.add(value);
    assert.equal(valueOf(await queue.take()), "a");
    assert.equal(valueOf(await queue.tryTake()), "b");
    assert.equal(valueOf(await (await openQueue("jobs")).take()), "c");
    await waitForOnlyItems("jobs", 1);
    assert.equal(valueOf(await queue.take()), "d");
    await waitForOnlyItems("jobs", 0);
  });

  test("delivers many items intact and in order", async () => {
    const values = Array.from({ length: 120 }, (_, i) => `item ${i}`);
    // The key names sort in a different order, as if the producers' clocks were skewed.
    for (const [i, value] of values.entries()) {
      await client.kv.put({ key: `many/${1000 - i}`, value });
    }
    const queue = await openQueue("many");
    const taken: string[] = [];
    for (let i = 0; i < 5; i++) taken.push(valueOf(await queue.take()));
    assert.deepEqual(taken, values.slice(0, 5));
  });

  test("delivers the item with the lowest priority number first", async () => {
    const queue = await openQueue("urgent");
    await queue.add("later", { priority: 300 });
    await queue.add("second", { priority: 7 });
    await queue.add("third", { priority: 7 });
    await queue.add("first", { priority: 0 });
    const order: string[] = [];
    for (let i = 0; i < 4; i++) order.push(valueOf(await queue.take()));
    assert.deepEqual(order, ["first", "second", "third", "later"]);
    await waitForOnlyItems("urgent", 0);
    for (const priority of [-1, 65_536, 1.5]) {
      await assert.rejects(queue.add("x", { priority }), /priority must be an integer/);
    }
  });

  test("delivers each item to exactly one of many waiting consumers", async () => {
    const consumers = await Promise.all([1, 2, 3, 4].map(() => openQueue("shared")));
    const taken = consumers.flatMap((queue) =>
      [1, 2, 3, 4, 5].map(() => queue.take().then(valueOf)),
    );
    const producers = await Promise.all([1, 2].map(() => openQueue("shared")));
    const values = Array.from({ length: 20 }, (_, i) => String(i));
    await Promise.all(values.map((value, i) => producers[i % 2]?.add(value)));
    const received = (await Promise.all(taken)).toSorted((a, b) => Number(a) - Number(b));
    assert.deepEqual(received, values);
    await waitForOnlyItems("shared", 0);
  });

  test("consumers that cancel leave no keys and do not block later consumers", async () => {
    const queue = await openQueue("empty");
    const isTimeout = (error: EtcdError): boolean => error.is(EtcdErrors.contextDeadlineExceeded);
    const timedOut = [1, 2].map(() => assert.rejects(queue.take({ timeoutMs: 100 }), isTimeout));
    const waiter = queue.take();
    await Promise.all(timedOut);
    await queue.add("x");
    assert.equal(valueOf(await waiter), "x");
    await waitForOnlyItems("empty", 0);
  });
});

describe("processing an item", () => {
  test("removes it after the work, while other consumers get the next items", async () => {
    const [queue, other] = await Promise.all([openQueue("work"), openQueue("work")]);
    await queue.add("a");
    await queue.add("b");
    await queue.process(async (item, signal) => {
      assert.equal(signal.aborted, false);
      assert.equal(valueOf(item), "a");
      assert.equal(valueOf(await other.take()), "b");
      assert.equal(await other.tryTake(), undefined);
    });
    assert.equal(await queue.tryProcess(() => Promise.reject(new Error("nothing"))), false);
    await waitForOnlyItems("work", 0);
  });

  test("keeps the item for a waiting consumer when the work fails or the session closes", async () => {
    const [queue, other] = await Promise.all([openQueue("failing"), openQueue("failing")]);
    await queue.add("precious");
    let next: Promise<KeyValue> | undefined;
    const failing = queue.process(() => {
      next = other.take();
      return Promise.reject(new Error("no luck"));
    });
    await assert.rejects(failing, /^Error: no luck$/);
    assert.equal(valueOf(await next), "precious");
    await queue.add("again");
    const revokedSession = await client.session({ ttlSeconds: 5 });
    const processing = new Queue(revokedSession, "failing").process(async (_item, signal) => {
      next = other.take();
      await client.lease.revoke(revokedSession.leaseId);
      await waitFor(() => signal.aborted, "the signal to abort");
    });
    await assert.rejects(processing, (error: EtcdError) => error.is(EtcdErrors.sessionExpired));
    assert.equal(valueOf(await next), "again");
    await waitForOnlyItems("failing", 0);
  });
});

for (const method of ["take", "process"] as const) {
  test(`an item is not lost if ${method} is aborted while its claim has no response`, async (t) => {
    const space = client.namespace(`aborted ${method}:`);
    const session = await space.session();
    const queue = new Queue(session, "jobs");
    await queue.add("wash", { priority: 3 });
    const [stop, responded] = [new AbortController(), new AbortController()];
    const txn = space.kv.txn.bind(space.kv);
    const delayed = t.mock.method(space.kv, "txn", async (...args: Parameters<typeof txn>) => {
      const response = await txn(...args);
      if (args[0].success?.[0]?.requestPut === undefined) return response;
      delayed.mock.restore();
      stop.abort();
      await once(responded.signal, "abort");
      return response;
    });
    const options = { signal: stop.signal };
    await assert.rejects(
      method === "take" ? queue.take(options) : queue.process(() => assert.fail(), options),
      /context canceled/,
    );
    const closed = method === "take" ? session.close() : undefined;
    responded.abort();
    await closed;
    const { key, value } = await new Queue(await space.session(), "jobs").take();
    assert.match(`${toText(key)} ${toText(value)}`, /^jobs\/00003\/\d+ wash$/);
  });
}
