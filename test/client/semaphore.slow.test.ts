import assert from "node:assert/strict";
import { after, describe, test } from "node:test";
import { type EtcdError, EtcdErrors } from "@kvorum/proto";
import { Mutex, prefixRange, Semaphore } from "@kvorum/client";
import { waitFor } from "../harness/wait-for.ts";
import { connect, startCluster } from "./connect.ts";

const client = connect({ after }, await startCluster({ after }, { size: 1 }));

describe("semaphores", () => {
  async function createSemaphore(name: string, limit = 2): Promise<Semaphore> {
    return new Semaphore(await client.session({ ttlSeconds: 30 }), name, limit);
  }

  function waitForQueued(name: string, count: number): Promise<boolean> {
    const condition = async (): Promise<boolean> =>
      (await client.kv.range({ ...prefixRange(`${name}/`), countOnly: true })).count === count;
    return waitFor(condition, `${count} keys under ${name}`);
  }

  /** Queues sessions in order, and tracks the indexes of those that have acquired a permit. */
  async function queueSessions(
    name: string,
    count: number,
  ): Promise<{ semaphores: Semaphore[]; holders: number[] }> {
    const semaphores: Semaphore[] = [];
    const holders: number[] = [];
    for (let i = 0; i < count; i++) {
      const semaphore = await createSemaphore(name);
      semaphores.push(semaphore);
      void semaphore.lock().then(
        () => holders.push(i),
        () => undefined,
      );
      await waitForQueued(name, i + 1);
    }
    return { semaphores, holders };
  }

  test("admits sessions up to the limit, and the others in FIFO order", async () => {
    const { semaphores, holders } = await queueSessions("order", 5);
    await waitFor(() => holders.length === 2, "two holders");
    assert.equal(await (await createSemaphore("order")).tryLock(), false);
    await semaphores[1]?.unlock();
    await waitFor(() => holders.length === 3, "the third session to acquire a permit");
    await Promise.all([semaphores[0]?.unlock(), semaphores[2]?.unlock()]);
    await waitFor(() => holders.length === 5, "the remaining sessions to acquire permits");
    assert.deepEqual(holders.slice(0, 3), [0, 1, 2]);
    assert.deepEqual(
      semaphores.map(({ isLocked }) => isLocked),
      [false, false, false, true, true],
    );
    await semaphores[3]?.unlock();
    assert.equal(await (await createSemaphore("order")).tryLock(), true);
  });

  test("a waiter that cancels leaves no key and admits no other waiter", async () => {
    const { semaphores, holders } = await queueSessions("patience", 2);
    await waitFor(() => holders.length === 2, "two holders");
    const stop = new AbortController();
    const canceling = (await createSemaphore("patience")).lock({ signal: stop.signal });
    await waitForQueued("patience", 3);
    const last = await createSemaphore("patience");
    const waiting = last.lock();
    await waitForQueued("patience", 4);
    stop.abort();
    await assert.rejects(canceling, (error: EtcdError) => error.is(EtcdErrors.contextCanceled));
    await waitForQueued("patience", 3);
    assert.equal(await (await createSemaphore("patience")).tryLock(), false);
    assert.equal(last.isLocked, false);
    await semaphores[0]?.unlock();
    await waiting;
  });

  test("a crashed holder's permit is released, even after a compaction", async () => {
    const session = await client.session({ ttlSeconds: 2 });
    await new Semaphore(session, "loss", 1).lock();
    const mutex = new Mutex(await client.session(), "loss");
    const third = await createSemaphore("loss");
    // The mutex must be queued first, or it would wait for a permit that is never released.
    const second = mutex.lock();
    await waitForQueued("loss", 2);
    const waiting = Promise.all([second, third.lock()]);
    await waitForQueued("loss", 3);
    const { header } = await client.kv.put({ key: "k" });
    await client.kv.compact({ revision: header?.revision ?? 0 });
    await session.orphan(); // as if its process had died
    await waiting;
  });

  test("withSemaphore also limits callers in the same process", async () => {
    let holders = 0;
    let maxConcurrent = 0;
    const work = async (): Promise<void> => {
      maxConcurrent = Math.max(maxConcurrent, ++holders);
      await client.kv.put({ key: "k" });
      holders--;
    };
    await Promise.all(Array.from({ length: 7 }, () => client.withSemaphore("calls", 3, work)));
    assert.ok(maxConcurrent <= 3, `${maxConcurrent} concurrent holders`);
    await waitForQueued("calls", 0);
    await assert.rejects(client.withSemaphore("calls", 0, work), RangeError);
    await waitForQueued("calls", 0);
  });
});
