import assert from "node:assert/strict";
import { after, test } from "node:test";
import { type EtcdError, EtcdErrors } from "@kvorum/proto";
import { prefixRange, putOp, RwLock } from "@kvorum/client";
import { waitFor } from "../harness/wait-for.ts";
import { connect, startCluster } from "./connect.ts";

const cluster = await startCluster({ after }, { size: 1 });
const client = connect({ after }, cluster);

async function createLock(name: string): Promise<RwLock> {
  return new RwLock(await client.session({ ttlSeconds: 5 }), name);
}

function waitForLockKeys(name: string, count: number): Promise<boolean> {
  const range = { ...prefixRange(`${name}/`), countOnly: true };
  const condition = async (): Promise<boolean> => (await client.kv.range(range)).count === count;
  return waitFor(condition, `${count} lock keys`);
}

test("many readers or one writer hold the lock, in FIFO order", async () => {
  const [reader1, reader2, writer, late] = (await Promise.all(
    [1, 2, 3, 4].map(() => createLock("rw")),
  )) as [RwLock, RwLock, RwLock, RwLock];
  await reader1.read.lock();
  await reader2.read.lock();
  assert.equal(await writer.write.tryLock(), false);
  const order: string[] = [];
  const writing = writer.write.lock().then(() => order.push("writer"));
  await waitForLockKeys("rw", 3);
  assert.equal(await late.read.tryLock(), false);
  const reading = late.read.lock().then(() => order.push("reader"));
  await waitForLockKeys("rw", 4);
  await reader1.read.unlock();
  assert.deepEqual(order, []);
  await reader2.read.unlock();
  await writing;
  assert.deepEqual([writer.write.isLocked, late.read.isLocked], [true, false]);
  const owned = client.txn().if(writer.write.isOwner()).success(putOp("k", "mine"));
  assert.equal((await owned.commit()).succeeded, true);
  await writer.write.unlock();
  await reading;
  assert.deepEqual(order, ["writer", "reader"]);
  await late.read.unlock();
  await waitForLockKeys("rw", 0);
  assert.equal(await writer.write.tryLock(), true);
});

test("a writer that cancels or crashes unblocks the readers behind it", async () => {
  const [reader, writer, other] = (await Promise.all([1, 2, 3].map(() => createLock("gone")))) as [
    RwLock,
    RwLock,
    RwLock,
  ];
  await reader.read.lock();
  const stop = new AbortController();
  const writing = writer.write.lock({ signal: stop.signal });
  await waitForLockKeys("gone", 2);
  const reading = other.read.lock();
  await waitForLockKeys("gone", 3);
  stop.abort();
  await assert.rejects(writing, (error: EtcdError) => error.is(EtcdErrors.contextCanceled));
  await reading;
  await other.read.unlock();
  const revokedSession = await client.session({ ttlSeconds: 5 });
  const revokedWrite = new RwLock(revokedSession, "gone").write.lock();
  await waitForLockKeys("gone", 2);
  const next = other.read.lock();
  await client.lease.revoke(revokedSession.leaseId);
  await assert.rejects(revokedWrite, (error: EtcdError) => error.is(EtcdErrors.sessionExpired));
  await next;
});

test("read callbacks run concurrently, and write callbacks run exclusively", async () => {
  const isTimeout = (error: EtcdError): boolean => error.is(EtcdErrors.contextDeadlineExceeded);
  const options = { timeoutMs: 500 };
  const noop = (): Promise<void> => Promise.resolve();
  await client.withReadLock("shared", () =>
    client.withReadLock("shared", () =>
      assert.rejects(client.withWriteLock("shared", noop, options), isTimeout),
    ),
  );
  const written = await client.withWriteLock("shared", async () => {
    await assert.rejects(client.withReadLock("shared", noop, options), isTimeout);
    return "written";
  });
  assert.equal(written, "written");
  await waitForLockKeys("shared", 0);
});
