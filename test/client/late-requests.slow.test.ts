/** A stalled member may process a request long after the client has timed out or retried on another member. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { EtcdError, EtcdErrors, toText } from "@kvorum/proto";
import {
  Barrier,
  type Client,
  DoubleBarrier,
  Election,
  Group,
  Mutex,
  prefixRange,
  Queue,
  type WriteOptions,
} from "@kvorum/client";
import { waitFor } from "../harness/wait-for.ts";
import { connect, startCluster } from "./connect.ts";

const cluster = await startCluster({ after }, { size: 1 });
const client = connect({ after }, cluster);
const isTimeout = (error: EtcdError): boolean => error.is(EtcdErrors.contextDeadlineExceeded);

interface StalledMember {
  /** The writes that the member has received. */
  readonly received: (() => Promise<unknown>)[];
  /** Routes the client's further requests to another member. */
  failOver(): void;
  /** Processes all received writes. */
  resume(): Promise<void>;
}

/** Routes the client's writes to a member that stalls after a given number of responses. */
function stall({ kv }: Client, responses = 0): StalledMember {
  const received: (() => Promise<unknown>)[] = [];
  let remaining = responses;
  const txn = kv.txn.bind(kv);
  const put = kv.put.bind(kv);
  const deleteRange = kv.deleteRange.bind(kv);
  const receive =
    <Input, Output>(write: (input: Input) => Promise<Output>) =>
    (input: Input, options?: WriteOptions): Promise<Output> => {
      if (remaining-- > 0) return write(input);
      received.push(() => write(input));
      options?.onOutcomeUnknown?.();
      return Promise.reject(EtcdError.from(EtcdErrors.contextDeadlineExceeded));
    };
  Object.assign(kv, { txn: receive(txn), put: receive(put), deleteRange: receive(deleteRange) });
  return {
    received,
    failOver: () => void Object.assign(kv, { txn, put, deleteRange }),
    resume: async () => void (await Promise.allSettled(received.map((write) => write()))),
  };
}

async function countKeys(prefix: string): Promise<number> {
  return (await client.kv.range({ ...prefixRange(prefix), countOnly: true })).count;
}

test("a delayed delete does not release a lock that the session has since acquired", async (t) => {
  const slowClient = connect(t, cluster);
  const other = new Mutex(await client.session(), "again");
  const mutex = new Mutex(await slowClient.session(), "again");
  await other.lock();
  const stop = new AbortController();
  const waiting = mutex.lock({ signal: stop.signal });
  await waitFor(async () => (await countKeys("again/")) === 2, "the second session to queue");
  const member = stall(slowClient);
  stop.abort();
  await assert.rejects(waiting);
  await waitFor(() => member.received.length > 0, "the delete to be sent");
  member.failOver();
  const relocking = mutex.lock();
  await other.unlock();
  await relocking;
  await member.resume();
  assert.equal(await other.tryLock(), false);
});

test("a wait-queue entry that is created late is removed", async (t) => {
  const slowClient = connect(t, cluster);
  const mutex = new Mutex(await slowClient.session(), "late");
  const member = stall(slowClient);
  await assert.rejects(mutex.lock({ timeoutMs: 50 }), isTimeout);
  member.failOver();
  await member.received[0]?.();
  const other = new Mutex(await client.session(), "late");
  await waitFor(() => other.tryLock(), "the lock to be free");
});

test("the late notice of a lost key does not delete the key that replaces it", async (t) => {
  const { kv } = client;
  const mutex = new Mutex(await client.session(), "replaced");
  await mutex.lock();
  const { signal } = mutex;
  const [txn, range] = [kv.txn.bind(kv), kv.range.bind(kv)];
  const enterLate = async (...args: Parameters<typeof txn>) => {
    await kv.deleteRange({ key: mutex.key });
    await waitFor(() => signal.aborted, "the notice");
    return txn(...args);
  };
  t.mock.method(kv, "txn", enterLate, { times: 1 });
  const relocking = mutex.lock();
  t.mock.method(kv, "range", (...args: Parameters<typeof range>) =>
    relocking.then(() => range(...args)),
  );
  // A cleanup would take two requests.
  for (let count = 0; count < 10; count++) assert.equal(await countKeys("replaced/"), 1);
});

test("a claim that is put late does not block its item", async (t) => {
  const slowClient = connect(t, cluster);
  const queue = new Queue(await client.session(), "claimed");
  await queue.add("item");
  const slowQueue = new Queue(await slowClient.session(), "claimed");
  const member = stall(slowClient, 2);
  const processing = slowQueue.process(() => Promise.reject(new Error("no")));
  await waitFor(() => member.received.length > 0, "the claim to be sent");
  member.failOver();
  await assert.rejects(processing, /^Error: no$/);
  await waitFor(async () => (await countKeys("__claimed/held/")) === 0, "the release of the claim");
  await member.resume();
  await waitFor(() => queue.tryTake(), "the item to be free");
});

test("a barrier is held although the lease of its first attempt is revoked", async (t) => {
  const slowClient = connect(t, cluster);
  const member = stall(slowClient, 1);
  const holding = new Barrier(slowClient, "revoked").hold();
  await waitFor(() => member.received.length > 0, "the second write to be sent");
  await client.lease.revoke((await client.kv.get("revoked"))!.lease);
  member.failOver();
  await holding;
  assert.equal((await client.kv.get("revoked"))?.lease, 0n);
});

test("a delayed hold does not block a released barrier", async (t) => {
  const slowClient = connect(t, cluster);
  const barrier = new Barrier(slowClient, "gate");
  const member = stall(slowClient);
  const holding = barrier.hold();
  await waitFor(() => member.received.length > 0, "the hold request to be sent");
  member.failOver();
  await holding;
  assert.equal(await countKeys("gate"), 1);
  await barrier.release();
  await member.resume();
  assert.equal(await countKeys("gate"), 0);
});

test("a delayed request does not open a double barrier", async (t) => {
  const slowClient = connect(t, cluster);
  const first = new DoubleBarrier(await client.session(), "meet", 2);
  const last = new DoubleBarrier(await slowClient.session(), "meet", 2);
  const entering = first.enter();
  await waitFor(async () => (await countKeys("meet/")) === 1, "the first participant to register");
  // The member responds while the last participant registers and counts the others, then stalls when that
  // participant opens the barrier.
  const member = stall(slowClient, 2);
  const both = Promise.all([entering, last.enter()]);
  await waitFor(() => member.received.length > 0, "the request that opens the barrier to be sent");
  member.failOver();
  await both;
  await Promise.all([first.leave(), last.leave()]);
  await member.resume();
  assert.equal(await countKeys("meet/"), 0);
});

/** Recipes that publish and update a value. */
const PUBLISHERS = {
  leader: async (slowClient: Client, name: string) => {
    const election = new Election(await slowClient.session(), name);
    await election.campaign("old");
    return { key: election.key, say: (value: string) => election.proclaim(value) };
  },
  member: async (slowClient: Client, name: string) => {
    const member = await new Group(slowClient, name).join("a", { value: "old" });
    return { key: member.key, say: (value: string) => member.update(value) };
  },
};
for (const [role, publish] of Object.entries(PUBLISHERS)) {
  test(`a delayed update from a ${role} does not overwrite a newer one`, async (t) => {
    const slowClient = connect(t, cluster);
    const { key, say: update } = await publish(slowClient, `${role} before`);
    const stalled = stall(slowClient);
    await assert.rejects(update("late"), isTimeout);
    stalled.failOver();
    await update("new");
    await stalled.resume();
    assert.equal(toText((await client.kv.get(key))?.value), "new");
  });

  test(`a new update from a ${role} overwrites a delayed one`, async (t) => {
    const slowClient = connect(t, cluster);
    const { key, say: update } = await publish(slowClient, `${role} after`);
    const stalled = stall(slowClient);
    await assert.rejects(update("late"), isTimeout);
    stalled.failOver();
    await stalled.resume();
    assert.equal(toText((await client.kv.get(key))?.value), "late");
    for (const value of ["new", "newest"]) await update(value);
    assert.equal(toText((await client.kv.get(key))?.value), "newest");
  });
}
