import assert from "node:assert/strict";
import { after, describe, test } from "node:test";
import { type EtcdError, EtcdErrors, type KeyValue } from "@kvorum/proto";
import { prefixRange, Queue, toText } from "@kvorum/client";
import { waitFor } from "../harness/wait-for.ts";
import { connect, startCluster } from "./connect.ts";

const cluster = await startCluster({ after }, { size: 1 });
const client = connect({ after }, cluster);

async function open(name: string): Promise<Queue> {
  return new Queue(await client.session({ ttlSeconds: 5 }), name);
}

const valueOf = (item: KeyValue | undefined): string => toText(item?.value);

/** Waits until the queue has no keys but its items and the counters of its priorities. */
async function onlyItemsLeft(name: string, items: number): Promise<void> {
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
    const queue = await open("jobs");
    assert.equal(await queue.tryTake(), undefined);
    for (const value of ["a", "b", "c", "d"]) await queue.add(value);
    assert.equal(valueOf(await queue.take()), "a");
    assert.equal(valueOf(await queue.tryTake()), "b");
    assert.equal(valueOf(await (await open("jobs")).take()), "c");
    await onlyItemsLeft("jobs", 1);
    assert.equal(valueOf(await queue.take()), "d");
    await onlyItemsLeft("jobs", 0);
  });

  test("delivers many items intact and in order", async () => {
    const values = Array.from({ length: 120 }, (_, i) => `item ${i}`);
    // The key names sort in a different order, as if the producers' clocks were skewed.
    for (const [i, value] of values.entries()) {
      await client.kv.put({ key: `many/${1000 - i}`, value });
    }
    const queue = await open("many");
    const taken: string[] = [];
    for (let i = 0; i < 5; i++) taken.push(valueOf(await queue.take()));
    assert.deepEqual(taken, values.slice(0, 5));
  });

  test("delivers the item with the lowest priority number first", async () => {
    const queue = await open("urgent");
    await queue.add("later", { priority: 300 });
    await queue.add("second", { priority: 7 });
    await queue.add("third", { priority: 7 });
    await queue.add("first", { priority: 0 });
    const order: string[] = [];
    for (let i = 0; i < 4; i++) order.push(valueOf(await queue.take()));
    assert.deepEqual(order, ["first", "second", "third", "later"]);
    await onlyItemsLeft("urgent", 0);
    for (const priority of [-1, 65_536, 1.5]) {
      await assert.rejects(queue.add("x", { priority }), /priority must be an integer/);
    }
  });

  test("delivers each item to exactly one of many waiting consumers", async () => {
    const consumers = await Promise.all([1, 2, 3, 4].map(() => open("shared")));
    const taken = consumers.flatMap((queue) =>
      [1, 2, 3, 4, 5].map(() => queue.take().then(valueOf)),
    );
    const adding = await Promise.all([1, 2].map(() => open("shared")));
    const values = Array.from({ length: 20 }, (_, i) => String(i));
    await Promise.all(values.map((value, i) => adding[i % 2]?.add(value)));
    const got = (await Promise.all(taken)).toSorted((a, b) => Number(a) - Number(b));
    assert.deepEqual(got, values);
    await onlyItemsLeft("shared", 0);
  });

  test("consumers that cancel leave no keys and do not block later consumers", async () => {
    const queue = await open("empty");
    const isLate = (error: EtcdError): boolean => error.is(EtcdErrors.contextDeadlineExceeded);
    const late = [1, 2].map(() => assert.rejects(queue.take({ timeoutMs: 100 }), isLate));
    const waiter = queue.take();
    await Promise.all(late);
    await queue.add("x");
    assert.equal(valueOf(await waiter), "x");
    await onlyItemsLeft("empty", 0);
  });
});

describe("processing an item", () => {
  test("removes it after the work, while other consumers get the next items", async () => {
    const [queue, other] = await Promise.all([open("work"), open("work")]);
    await queue.add("a");
    await queue.add("b");
    await queue.process(async (item, signal) => {
      assert.equal(signal.aborted, false);
      assert.equal(valueOf(item), "a");
      assert.equal(valueOf(await other.take()), "b");
      assert.equal(await other.tryTake(), undefined);
    });
    assert.equal(await queue.tryProcess(() => Promise.reject(new Error("nothing"))), false);
    await onlyItemsLeft("work", 0);
  });

  test("keeps the item for a waiting consumer when the work fails or the session closes", async () => {
    const [queue, other] = await Promise.all([open("failing"), open("failing")]);
    await queue.add("precious");
    let next: Promise<KeyValue> | undefined;
    const failing = queue.process(() => {
      next = other.take();
      return Promise.reject(new Error("no luck"));
    });
    await assert.rejects(failing, /^Error: no luck$/);
    assert.equal(valueOf(await next), "precious");
    await queue.add("again");
    const doomed = await client.session({ ttlSeconds: 5 });
    const dying = new Queue(doomed, "failing").process(async (_item, signal) => {
      next = other.take();
      await client.lease.revoke(doomed.leaseId);
      await waitFor(() => signal.aborted, "the signal to abort");
    });
    await assert.rejects(dying, (error: EtcdError) => error.is(EtcdErrors.sessionExpired));
    assert.equal(valueOf(await next), "again");
    await onlyItemsLeft("failing", 0);
  });
});
