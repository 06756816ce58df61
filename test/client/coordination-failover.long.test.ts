/** Tests semaphores, leader latches and groups while cluster members are killed in turn. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { type Client, Group, LeaderLatch, Semaphore, type Session } from "@kvorum/client";
import type { Cluster } from "../harness/cluster.ts";
import { waitFor } from "../harness/wait-for.ts";
import { connect, startCluster } from "./connect.ts";
import { retryUnavailable } from "./retry-unavailable.ts";

const LIMIT = 2;
const PROGRESS_STEPS = 5;

/** Kills each member while `progress` increases, and restarts it once the workload has progressed without it. */
async function killMembersInTurn(cluster: Cluster, progress: () => number): Promise<void> {
  const waitForProgress = (): Promise<boolean> => {
    const before = progress();
    return waitFor(() => progress() >= before + PROGRESS_STEPS, "the workload to make progress");
  };
  for (const member of cluster.members) {
    await waitForProgress();
    await member.kill();
    await waitForProgress();
    await cluster.startAll();
  }
}

test("a semaphore has as many holders as its limit, and no more", async (t) => {
  const cluster = await startCluster(t, { size: 3 });
  const state = { holders: 0, maxHolders: 0, entered: 0, isDone: false };
  const contend = async (client: Client): Promise<Session> => {
    const session = await client.session({ ttlSeconds: 30 });
    const semaphore = new Semaphore(session, "slots", LIMIT);
    while (!state.isDone) {
      await retryUnavailable(() => semaphore.lock());
      state.maxHolders = Math.max(state.maxHolders, ++state.holders);
      await retryUnavailable(() => client.kv.put({ key: "k" }, { retry: "repeatable" }));
      state.holders--;
      state.entered++;
      await retryUnavailable(() => semaphore.unlock());
    }
    return session;
  };
  const contending = [1, 2, 3, 4, 5].map(() => contend(connect(t, cluster)));
  await killMembersInTurn(cluster, () => state.entered);
  state.isDone = true;
  const sessions = await Promise.all(contending);
  assert.equal(state.maxHolders, LIMIT);
  assert.ok(sessions.every(({ isAlive }) => isAlive));
});

test("leader latches take turns, and only one leads at a time", async (t) => {
  const cluster = await startCluster(t, { size: 3 });
  const state = { leaders: 0, terms: 0, isDone: false };
  const holdLeadership = async (client: Client): Promise<void> => {
    while (!state.isDone) {
      const latch = new LeaderLatch(client, "office", { ttlSeconds: 30 });
      const leadership = await latch.lead();
      assert.deepEqual([++state.leaders, leadership.aborted], [1, false]);
      await retryUnavailable(() => client.kv.put({ key: "k" }, { retry: "repeatable" }));
      state.leaders--;
      state.terms++;
      await latch.close();
    }
  };
  const leading = [1, 2, 3].map(() => holdLeadership(connect(t, cluster)));
  await killMembersInTurn(cluster, () => state.terms);
  state.isDone = true;
  await Promise.all(leading);
});

test("a group's sequence numbers are unique and increasing, and its watch sees each member once", async (t) => {
  const cluster = await startCluster(t, { size: 3 });
  const joined: string[] = [];
  const state = { isDone: false };
  const joinAndLeave = async (client: Client): Promise<void> => {
    while (!state.isDone) {
      const member = await new Group(client, "jobs").join("worker", { sequential: true });
      joined.push(member.name);
      await member.leave();
    }
  };
  const stop = new AbortController();
  const seen = { joined: [] as string[], left: [] as string[] };
  const watching = (async () => {
    const changes = new Group(connect(t, cluster), "jobs").watch({ signal: stop.signal });
    for await (const change of changes) {
      seen.joined.push(...change.joined.map(({ name }) => name));
      seen.left.push(...change.left.map(({ name }) => name));
    }
  })();
  const joining = [1, 2, 3].map(() => joinAndLeave(connect(t, cluster)));
  await killMembersInTurn(cluster, () => joined.length);
  state.isDone = true;
  await Promise.all(joining);
  await waitFor(() => seen.left.length >= joined.length, "the last member to leave");
  stop.abort();
  await watching;
  assert.deepEqual(seen.joined, seen.joined.toSorted());
  assert.equal(new Set(joined).size, joined.length);
  assert.deepEqual(seen.joined, joined.toSorted());
  assert.deepEqual(seen.left.toSorted(), seen.joined);
});
