import assert from "node:assert/strict";
import { after, test } from "node:test";
import { type EtcdError, EtcdErrors } from "@kvorum/proto";
import { prefixRange, putOp, RwLock } from "@kvorum/client";
import { waitFor } from "../harness/wait-for.ts";
import { connect, startCluster } from "./connect.ts";

const cluster = await startCluster({ after }, { size: 1 });
const client = connect({ after }, cluster);

async function enqueue(name: string): Promise<RwLock> {
  return new RwLock(await client.session({ ttlSeconds: 5 }), name);
}

function waiters(name: string, count: number): Promise<boolean> {
  const range = { ...prefixRange(`${name}/`), countOnly: true };
  const condition = async (): Promise<boolean> => (await client.kv.range(range)).count === count;
  return waitFor(condition, `${count} lock keys`);
}

test("many readers or one writer hold the lock, in FIFO order", async () => {
  const [one, two, writer, late] = (await Promise.all([1, 2, 3, 4].map(() => enqueue("rw")))) as [
    RwLock,
    RwLock,
    RwLock,
    RwLock,
  ];
  await one.read.lock();
  await two.read.lock();
  assert.equal(await writer.write.tryLock(), false);
  const order: string[] = [];
  const writing = writer.write.lock().then(() => order.push("writer"));
  await waiters("rw", 3);
  assert.equal(await late.read.tryLock(), false);
  const reading = late.read.lock().then(() => order.push("reader"));
  await waiters("rw", 4);
  await one.read.unlock();
  assert.deepEqual(order, []);
  await two.read.unlock();
  await writing;
  assert.deepEqual([writer.write.isLocked, late.read.isLocked], [true, false]);
  const owned = client.txn().if(writer.write.isOwner()).success(putOp("k", "mine"));
  assert.equal((await owned.commit()).succeeded, true);
  await writer.write.unlock();
  await reading;
  assert.deepEqual(order, ["writer", "reader"]);
  await late.read.unlock();
  await waiters("rw", 0);
  assert.equal(await writer.write.tryLock(), true);
});

test("a writer that cancels or crashes unblocks the readers behind it", async () => {
  const [reader, writer, other] = (await Promise.all([1, 2, 3].map(() => enqueue("gone")))) as [
    RwLock,
    RwLock,
    RwLock,
  ];
  await reader.read.lock();
  const stop = new AbortController();
  const writing = writer.write.lock({ signal: stop.signal });
  await waiters("gone", 2);
  const reading = other.read.lock();
  await waiters("gone", 3);
  stop.abort();
  await assert.rejects(writing, (error: EtcdError) => error.is(EtcdErrors.contextCanceled));
  await reading;
  await other.read.unlock();
  const doomed = await client.session({ ttlSeconds: 5 });
  const dying = new RwLock(doomed, "gone").write.lock();
  await waiters("gone", 2);
  const next = other.read.lock();
  await client.lease.revoke(doomed.leaseId);
  await assert.rejects(dying, (error: EtcdError) => error.is(EtcdErrors.sessionExpired));
  await next;
});

test("read callbacks run concurrently, and write callbacks run exclusively", async () => {
  const isLate = (error: EtcdError): boolean => error.is(EtcdErrors.contextDeadlineExceeded);
  const limits = { timeoutMs: 500 };
  const nothing = (): Promise<void> => Promise.resolve();
  await client.withReadLock("shared", () =>
    client.withReadLock("shared", () =>
      assert.rejects(client.withWriteLock("shared", nothing, limits), isLate),
    ),
  );
  const written = await client.withWriteLock("shared", async () => {
    await assert.rejects(client.withReadLock("shared", nothing, limits), isLate);
    return "written";
  });
  assert.equal(written, "written");
  await waiters("shared", 0);
});
