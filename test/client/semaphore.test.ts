import assert from "node:assert/strict";
import { after, describe, test } from "node:test";
import { type EtcdError, EtcdErrors } from "@kvorum/proto";
import { Mutex, prefixRange, Semaphore } from "@kvorum/client";
import { waitFor } from "../harness/wait-for.ts";
import { connect, startCluster } from "./connect.ts";

const client = connect({ after }, await startCluster({ after }, { size: 1 }));

describe("semaphores", () => {
  async function open(name: string, limit = 2): Promise<Semaphore> {
    return new Semaphore(await client.session({ ttlSeconds: 30 }), name, limit);
  }

  function queued(name: string, count: number): Promise<boolean> {
    const condition = async (): Promise<boolean> =>
      (await client.kv.range({ ...prefixRange(`${name}/`), countOnly: true })).count === count;
    return waitFor(condition, `${count} keys under ${name}`);
  }

  /** Queues sessions in order, and tracks the indexes of those that have acquired a permit. */
  async function queueSessions(
    name: string,
    count: number,
  ): Promise<{ all: Semaphore[]; inside: number[] }> {
    const all: Semaphore[] = [];
    const inside: number[] = [];
    for (let i = 0; i < count; i++) {
      const semaphore = await open(name);
      all.push(semaphore);
      void semaphore.lock().then(
        () => inside.push(i),
        () => undefined,
      );
      await queued(name, i + 1);
    }
    return { all, inside };
  }

  test("admits sessions up to the limit, and the others in FIFO order", async () => {
    const { all, inside } = await queueSessions("order", 5);
    await waitFor(() => inside.length === 2, "two holders");
    assert.equal(await (await open("order")).tryLock(), false);
    await all[1]?.unlock();
    await waitFor(() => inside.length === 3, "the third session to acquire a permit");
    await Promise.all([all[0]?.unlock(), all[2]?.unlock()]);
    await waitFor(() => inside.length === 5, "the remaining sessions to acquire permits");
    assert.deepEqual(inside.slice(0, 3), [0, 1, 2]);
    assert.deepEqual(
      all.map(({ isLocked }) => isLocked),
      [false, false, false, true, true],
    );
    await all[3]?.unlock();
    assert.equal(await (await open("order")).tryLock(), true);
  });

  test("a waiter that cancels leaves no key and admits no other waiter", async () => {
    const { all, inside } = await queueSessions("patience", 2);
    await waitFor(() => inside.length === 2, "two holders");
    const stop = new AbortController();
    const canceling = (await open("patience")).lock({ signal: stop.signal });
    await queued("patience", 3);
    const last = await open("patience");
    const waiting = last.lock();
    await queued("patience", 4);
    stop.abort();
    await assert.rejects(canceling, (error: EtcdError) => error.is(EtcdErrors.contextCanceled));
    await queued("patience", 3);
    assert.equal(await (await open("patience")).tryLock(), false);
    assert.equal(last.isLocked, false);
    await all[0]?.unlock();
    await waiting;
  });

  test("a crashed holder's permit is released, even after a compaction", async () => {
    const session = await client.session({ ttlSeconds: 2 });
    await new Semaphore(session, "loss", 1).lock();
    const mutex = new Mutex(await client.session(), "loss");
    const third = await open("loss");
    const waiting = Promise.all([mutex.lock(), third.lock()]);
    await queued("loss", 3);
    const { header } = await client.kv.put({ key: "k" });
    await client.kv.compact({ revision: header?.revision ?? 0 });
    await session.orphan(); // as if its process had died
    await waiting;
  });

  test("withSemaphore also limits callers in the same process", async () => {
    let inside = 0;
    let maxConcurrent = 0;
    const work = async (): Promise<void> => {
      maxConcurrent = Math.max(maxConcurrent, ++inside);
      await client.kv.put({ key: "k" });
      inside--;
    };
    await Promise.all(Array.from({ length: 7 }, () => client.withSemaphore("calls", 3, work)));
    assert.ok(maxConcurrent <= 3, `${maxConcurrent} concurrent holders`);
    await queued("calls", 0);
    await assert.rejects(client.withSemaphore("calls", 0, work), RangeError);
    await queued("calls", 0);
  });
});
