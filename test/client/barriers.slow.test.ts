import assert from "node:assert/strict";
import { after, describe, test } from "node:test";
import { type EtcdError, EtcdErrors, type EtcdStatus } from "@kvorum/proto";
import { Barrier, type Client, createClient, DoubleBarrier, prefixRange } from "@kvorum/client";
import { waitFor } from "../harness/wait-for.ts";
import { connect, startCluster } from "./connect.ts";

const isError = (entry: EtcdStatus) => (error: EtcdError) => error.is(entry);
const cluster = await startCluster({ after }, { size: 1 });
const client = connect({ after }, cluster);

async function countKeys(prefix: string): Promise<number> {
  return (await client.kv.range({ ...prefixRange(prefix), countOnly: true })).count;
}

/** Blocks the client's transactions after the first `after` of them, until the returned function is called. */
function delayTransactions({ kv }: Client, after: number): () => void {
  const txn = kv.txn.bind(kv);
  let remaining = after;
  let resume = (): void => undefined;
  const delay = new Promise<void>((resolve) => (resume = resolve));
  kv.txn = async (...call) => {
    if (remaining-- <= 0) await delay;
    return txn(...call);
  };
  return resume;
}

describe("a barrier", () => {
  test("blocks waiters until it is released", async () => {
    const barrier = new Barrier(client, "gate");
    await barrier.wait();
    await barrier.hold();
    await barrier.hold();
    const waiting = [barrier.wait(), new Barrier(client, "gate").wait()];
    const late = barrier.wait({ timeoutMs: 100 });
    await assert.rejects(late, isError(EtcdErrors.contextDeadlineExceeded));
    await barrier.release();
    await Promise.all(waiting);
    await barrier.release();
  });

  test("is released when its holder's session closes, and survives a compaction", async () => {
    const session = await client.session({ ttlSeconds: 5 });
    const barrier = new Barrier(client, "held");
    await barrier.hold({ lease: session.leaseId });
    const waiting = barrier.wait();
    const { header } = await client.kv.put({ key: "other" });
    await client.kv.compact({ revision: header?.revision ?? 0 });
    await session.close();
    await waiting;
  });
});

describe("a double barrier", () => {
  async function join(name: string, count: number): Promise<DoubleBarrier> {
    return new DoubleBarrier(await client.session({ ttlSeconds: 5 }), name, count);
  }

  test("lets all participants enter and leave together, repeatedly", async () => {
    const all = await Promise.all([1, 2, 3].map(() => join("start", 3)));
    const seen = { entered: 0, left: 0 };
    for (let round = 1; round <= 3; round++) {
      const participants = all.map(async (barrier) => {
        await barrier.enter();
        seen.entered++;
        await barrier.leave();
        assert.equal(seen.entered, 3 * round);
        seen.left++;
      });
      await Promise.all(participants);
    }
    assert.deepEqual(seen, { entered: 9, left: 9 });
    assert.equal(await countKeys("start/"), 0);
  });

  test("rejects a late participant without affecting the others", async () => {
    const [first, second, third] = await Promise.all([1, 2, 3].map(() => join("full", 2)));
    await Promise.all([first?.enter(), second?.enter()]);
    await assert.rejects(async () => third?.enter(), /the double barrier is in use/);
    await Promise.all([first?.leave(), second?.leave()]);
    await waitFor(async () => (await countKeys("full/")) === 0, "the barrier keys to be deleted");
  });

  test("does not let a late participant replace one that has already left", async (t) => {
    const [first, second, third] = await Promise.all(
      [1, 2, 3].map(async () => {
        const ownClient = createClient({ endpoints: [cluster.endpoints] });
        t.after(() => ownClient.close());
        const barrier = new DoubleBarrier(await ownClient.session({ ttlSeconds: 30 }), "swap", 2);
        return { barrier, delay: (after: number) => delayTransactions(ownClient, after) };
      }),
    );
    assert.ok(first !== undefined && second !== undefined && third !== undefined);
    const entering = first.barrier.enter();
    await waitFor(
      async () => (await countKeys("swap/")) === 1,
      "the first participant to register",
    );
    const resumeSecond = second.delay(2); // Paused after it registers and sees that it is the last participant.
    const last = second.barrier.enter();
    await waitFor(
      async () => (await countKeys("swap/")) === 2,
      "the second participant to register",
    );
    const resumeThird = third.delay(1); // Paused after it registers.
    const late = third.barrier.enter();
    await waitFor(
      async () => (await countKeys("swap/")) === 3,
      "the third participant to register",
    );
    resumeSecond();
    await Promise.all([entering, last]);
    const leaving = first.barrier.leave();
    await waitFor(
      async () => (await countKeys("swap/waiters/")) === 2,
      "the first participant to leave",
    );
    resumeThird();
    await assert.rejects(late, /the double barrier is in use/);
    await Promise.all([leaving, second.barrier.leave()]);
  });

  test("a participant that cancels leaves no keys, and one that crashes can be replaced", async () => {
    const [first, second] = await Promise.all([1, 2].map(() => join("crash", 2)));
    const late = first?.enter({ timeoutMs: 100 });
    await assert.rejects(async () => late, isError(EtcdErrors.contextDeadlineExceeded));
    await waitFor(
      async () => (await countKeys("crash/")) === 0,
      "the canceled participant's key to be deleted",
    );
    const crashedSession = await client.session({ ttlSeconds: 5 });
    const crashedEnter = new DoubleBarrier(crashedSession, "crash", 2).enter();
    await waitFor(
      async () => (await countKeys("crash/")) === 1,
      "the participant that will crash to register",
    );
    await client.lease.revoke(crashedSession.leaseId);
    await assert.rejects(crashedEnter, isError(EtcdErrors.sessionExpired));
    await Promise.all([first?.enter(), second?.enter()]);
    const leaving = first?.leave();
    await second?.leave();
    await leaving;
  });

  test("a last participant that crashed can be replaced", async () => {
    const dead = await client.session({ ttlSeconds: 5 });
    const waiting = await join("room", 2);
    const first = waiting.enter();
    await waitFor(
      async () => (await countKeys("room/")) === 1,
      "the first participant to register",
    );
    // The key of a process that crashed before it could signal that all participants had arrived.
    await client.kv.put({ key: "room/waiters/dead", lease: dead.leaseId });
    const replacement = (await join("room", 2)).enter();
    await waitFor(async () => (await countKeys("room/")) === 3, "the replacement to register");
    await dead.close();
    await Promise.all([first, replacement]);
  });

  test("requires at least one participant", async () => {
    await assert.rejects(() => join("none", 0), /count must be a positive integer, got 0/);
  });
});
