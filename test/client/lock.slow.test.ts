import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { type EtcdError, EtcdErrors, type EtcdStatus } from "@kvorum/proto";
import { type Client, Mutex, prefixRange, putOp, type Session } from "@kvorum/client";
import type { Cluster } from "../harness/cluster.ts";
import { waitFor } from "../harness/wait-for.ts";
import { connect, sharedCluster, startCluster, text } from "./connect.ts";
import { retryUnavailable } from "./retry-unavailable.ts";

const isError = (entry: EtcdStatus) => (error: EtcdError) => error.is(entry);

function openSession(client: Client, ttlSeconds = 30): Promise<Session> {
  return client.session({ ttlSeconds });
}

function waitForLockKeys(client: Client, count: number): Promise<boolean> {
  const condition = async (): Promise<boolean> =>
    (await client.kv.range({ ...prefixRange("lock/"), countOnly: true })).count === count;
  return waitFor(condition, `${count} lock keys`);
}

const singleMember = sharedCluster({ size: 1 });

describe("locks", () => {
  test("one session holds the lock, and the others acquire it in FIFO order", async (t) => {
    const client = connect(t, await singleMember());
    const mutexes = await Promise.all(
      [1, 2, 3].map(async () => new Mutex(await openSession(client), "lock")),
    );
    const [first, second, third] = mutexes as [Mutex, Mutex, Mutex];
    await first.lock();
    assert.equal(await new Mutex(await openSession(client), "lock").tryLock(), false);
    const order: string[] = [];
    const waiting = second.lock().then(() => order.push("second"));
    await waitForLockKeys(client, 2);
    const last = third.lock().then(() => order.push("third"));
    await waitForLockKeys(client, 3);
    assert.deepEqual(order, []);
    await first.unlock();
    await waiting;
    await second.unlock();
    await last;
    assert.deepEqual(order, ["second", "third"]);
    assert.deepEqual(
      [first, second, third].map((mutex) => mutex.isLocked),
      [false, false, true],
    );
  });

  test("the key is the name, a slash and the hex lease ID; ownership can be used as a txn condition", async (t) => {
    const client = connect(t, await singleMember());
    const session = await openSession(client);
    const mutex = new Mutex(session, "lock");
    await mutex.lock();
    assert.equal(text(mutex.key), `lock/${session.leaseId.toString(16)}`);
    const guarded = client.txn().if(mutex.isOwner()).success(putOp("k", "mine"));
    assert.equal((await guarded.commit()).succeeded, true);
    const late = client.txn().if(mutex.isOwner()).success(putOp("k", "late"));
    await mutex.unlock();
    assert.equal((await late.commit()).succeeded, false);
    const unowned = client.txn().if(mutex.isOwner()).success(putOp("k", "unowned"));
    assert.equal((await unowned.commit()).succeeded, false);
    await assert.rejects(mutex.unlock(), isError(EtcdErrors.lockReleased));
  });

  test("a session that cancels its wait leaves no key and can retry", async (t) => {
    const client = connect(t, await singleMember());
    const holder = new Mutex(await openSession(client), "lock");
    const other = new Mutex(await openSession(client), "lock");
    await holder.lock();
    const late = other.lock({ timeoutMs: 100 });
    await assert.rejects(late, isError(EtcdErrors.contextDeadlineExceeded));
    await waitForLockKeys(client, 1);
    const stop = new AbortController();
    const stopped = other.lock({ signal: stop.signal });
    await waitForLockKeys(client, 2);
    stop.abort();
    await assert.rejects(stopped, isError(EtcdErrors.contextCanceled));
    await waitForLockKeys(client, 1);
    const waiting = other.lock();
    await holder.unlock();
    await waiting;
    assert.equal(other.isLocked, true);
  });

  test("a lost session loses its queue position, and its owner is notified", async (t) => {
    const client = connect(t, await singleMember());
    const holder = new Mutex(await openSession(client), "lock");
    const session = await openSession(client, 2);
    await holder.lock();
    const waiting = new Mutex(session, "lock").lock();
    await waitForLockKeys(client, 2);
    await client.lease.revoke(session.leaseId);
    await assert.rejects(waiting, isError(EtcdErrors.sessionExpired));
    await assert.rejects(new Mutex(session, "lock").tryLock(), isError(EtcdErrors.sessionExpired));
  });

  test("a lock survives the compaction of all earlier revisions", async (t) => {
    const client = connect(t, await singleMember());
    const holder = new Mutex(await openSession(client), "lock");
    const other = new Mutex(await openSession(client), "lock");
    await holder.lock();
    const waiting = other.lock();
    await waitForLockKeys(client, 2);
    const { header } = await client.kv.put({ key: "k" });
    await client.kv.compact({ revision: header?.revision ?? 0 });
    await holder.unlock();
    await waiting;
  });

  test("withLock also excludes callers in the same process, and always releases the lock", async (t) => {
    const client = connect(t, await singleMember());
    let holders = 0;
    const results = await Promise.all(
      [1, 2, 3].map((i) =>
        client.withLock("lock", async (signal) => {
          assert.equal(++holders, 1);
          await client.kv.put({ key: "k" });
          holders--;
          assert.equal(signal.aborted, false);
          return i;
        }),
      ),
    );
    assert.deepEqual(results, [1, 2, 3]);
    const failing = client.withLock("lock", () => Promise.reject(new Error("no")));
    await assert.rejects(failing, /^Error: no$/);
    await waitForLockKeys(client, 0);
    assert.deepEqual((await client.lease.leases()).leases, []);
  });

  test("the lock has one holder at a time while members are killed in turn", async (t) => {
    const cluster = await startCluster(t, { size: 3 });
    const clients = [1, 2, 3].map(() => connect(t, cluster));
    const sessions = await Promise.all(clients.map((client) => openSession(client)));
    const state = { holders: 0, entered: 0, isDone: false };
    const contending = sessions.map(async (session) => {
      const mutex = new Mutex(session, "lock");
      while (!state.isDone) await enterOnce(mutex, session, state);
    });
    await killMembersInTurn(cluster, state);
    state.isDone = true;
    await Promise.all(contending);
    assert.deepEqual(
      sessions.map((session) => session.isAlive),
      [true, true, true],
    );
    await Promise.all(sessions.map((session) => retryUnavailable(() => session.close())));
  });
});

interface State {
  holders: number;
  entered: number;
  isDone: boolean;
}

async function enterOnce(mutex: Mutex, session: Session, state: State): Promise<void> {
  await retryUnavailable(() => mutex.lock());
  assert.equal(++state.holders, 1);
  const owned = { compare: [mutex.isOwner()], success: [putOp("k", mutex.key)] };
  const { succeeded } = await retryUnavailable(() => session.client.kv.txn(owned));
  assert.equal(succeeded, true);
  state.entered++;
  state.holders--;
  await retryUnavailable(() => mutex.unlock());
}

/** Kills each member during the workload, and restarts it once the workload has progressed without it. */
async function killMembersInTurn(cluster: Cluster, state: State): Promise<void> {
  for (const member of cluster.members) {
    const before = state.entered;
    await waitFor(() => state.entered > before + 3, "the workload to make progress");
    await member.kill();
    const afterKill = state.entered;
    await waitFor(
      () => state.entered > afterKill + 3,
      "the workload to make progress with a member down",
    );
    await cluster.startAll();
  }
}
