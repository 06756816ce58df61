/** Tests queues and barriers while cluster members are killed or stalled in turn. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { DoubleBarrier, Queue, toText } from "@kvorum/client";
import type { Cluster } from "../harness/cluster.ts";
import { waitFor } from "../harness/wait-for.ts";
import { connect, startCluster } from "./connect.ts";

/** Stops each member during the workload, and resumes it once the workload has progressed without it. */
async function stopMembersInTurn(
  cluster: Cluster,
  progress: () => number,
  shouldKill: boolean = true,
): Promise<void> {
  const waitForProgress = (what: string): Promise<boolean> => {
    const before = progress();
    return waitFor(() => progress() > before + 3, what);
  };
  for (const member of cluster.members) {
    await waitForProgress("the work to go on");
    if (shouldKill) await member.kill();
    else member.pause();
    await waitForProgress("the work to go on without a member");
    if (shouldKill) await cluster.startAll();
    else member.resume();
  }
}

for (const shouldKill of [true, false]) {
  const what = shouldKill ? "are killed" : "hang";
  test(`every queue item is enqueued and dequeued exactly once while members ${what}`, async (t) => {
    const cluster = await startCluster(t, { size: 3 });
    const openQueue = async (): Promise<Queue> => {
      return new Queue(
        await connect(t, cluster, { commandTimeoutMs: 2000 }).session({ ttlSeconds: 30 }),
        "jobs",
      );
    };
    const added: string[] = [];
    const taken: string[] = [];
    let isDone = false;
    const producers = [1, 2].map(async (producer) => {
      const queue = await openQueue();
      for (let i = 0; !isDone; i++) {
        await queue.add(`${producer}-${i}`, { timeoutMs: 0 });
        added.push(`${producer}-${i}`);
        await waitFor(() => taken.length > added.length - 5, "the consumers to keep up");
      }
    });
    const consumers = [1, 2, 3].map(async (consumer) => {
      const queue = await openQueue();
      for (let value = ""; value !== "end";) {
        if (consumer === 1) {
          await queue.process((item) => {
            value = toText(item.value);
            return Promise.resolve();
          });
        } else {
          value = toText((await queue.take()).value);
        }
        taken.push(value);
      }
    });
    await stopMembersInTurn(cluster, () => taken.length, shouldKill);
    isDone = true;
    await Promise.all(producers);
    const last = await openQueue();
    for (let i = 0; i < consumers.length; i++) await last.add("end", { timeoutMs: 0 });
    await Promise.all(consumers);
    assert.deepEqual(taken.filter((value) => value !== "end").toSorted(), added.toSorted());
  });
}

test("no participant leaves a double barrier before all have entered", async (t) => {
  const cluster = await startCluster(t, { size: 3 });
  const state = { entered: 0, left: 0, lastRound: Infinity };
  const participants = [1, 2].map(async () => {
    const session = await connect(t, cluster).session({ ttlSeconds: 30 });
    const barrier = new DoubleBarrier(session, "meet", 2);
    for (let round = 1; round <= state.lastRound; round++) {
      await barrier.enter();
      state.entered++;
      await barrier.leave();
      assert.ok(
        state.entered >= 2 * round,
        `left round ${round} after ${state.entered} had entered`,
      );
      state.left++;
    }
  });
  await stopMembersInTurn(cluster, () => state.left);
  state.lastRound = Math.ceil(state.entered / 2) + 1; // No participant is past that round.
  await Promise.all(participants);
});
