/** Tests semaphores, leader latches and groups while cluster members are killed in turn. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { type Client, Group, LeaderLatch, Semaphore, type Session } from "@kvorum/client";
import type { Cluster } from "../harness/cluster.ts";
import { waitFor } from "../harness/wait-for.ts";
import { connect, startCluster } from "./connect.ts";
import { retryUnavailable } from "./retry-unavailable.ts";

const LIMIT = 2;
const ROUNDS_EACH = 5;

/** Kills each member while `progress` increases, and restarts it once the workload has progressed without it. */
async function killEach(cluster: Cluster, progress: () => number): Promise<void> {
  const hasProgressed = (): Promise<boolean> => {
    const before = progress();
    return waitFor(() => progress() >= before + ROUNDS_EACH, "the workload to make progress");
  };
  for (const member of cluster.members) {
    await hasProgressed();
    await member.kill();
    await hasProgressed();
    await cluster.startAll();
  }
}

test("a semaphore has as many holders as its limit, and no more", async (t) => {
  const cluster = await startCluster(t, { size: 3 });
  const state = { inside: 0, most: 0, entered: 0, isOver: false };
  const contend = async (client: Client): Promise<Session> => {
    const session = await client.session({ ttlSeconds: 30 });
    const semaphore = new Semaphore(session, "slots", LIMIT);
    while (!state.isOver) {
      await retryUnavailable(() => semaphore.lock());
      state.most = Math.max(state.most, ++state.inside);
      await retryUnavailable(() => client.kv.put({ key: "k" }, { retry: "repeatable" }));
      state.inside--;
      state.entered++;
      await retryUnavailable(() => semaphore.unlock());
    }
    return session;
  };
  const contending = [1, 2, 3, 4, 5].map(() => contend(connect(t, cluster)));
  await killEach(cluster, () => state.entered);
  state.isOver = true;
  const sessions = await Promise.all(contending);
  assert.equal(state.most, LIMIT);
  assert.ok(sessions.every(({ isAlive }) => isAlive));
});

test("leader latches take turns, and only one leads at a time", async (t) => {
  const cluster = await startCluster(t, { size: 3 });
  const state = { leaders: 0, reigns: 0, isOver: false };
  const holdLeadership = async (client: Client): Promise<void> => {
    while (!state.isOver) {
      const latch = new LeaderLatch(client, "office", { ttlSeconds: 30 });
      const lead = await latch.lead();
      assert.deepEqual([++state.leaders, lead.aborted], [1, false]);
      await retryUnavailable(() => client.kv.put({ key: "k" }, { retry: "repeatable" }));
      state.leaders--;
      state.reigns++;
      await latch.close();
    }
  };
  const leading = [1, 2, 3].map(() => holdLeadership(connect(t, cluster)));
  await killEach(cluster, () => state.reigns);
  state.isOver = true;
  await Promise.all(leading);
});

test("a group's sequence numbers are unique and increasing, and its watch sees each member once", async (t) => {
  const cluster = await startCluster(t, { size: 3 });
  const joined: string[] = [];
  const state = { isOver: false };
  const joinAndLeave = async (client: Client): Promise<void> => {
    while (!state.isOver) {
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
  await killEach(cluster, () => joined.length);
  state.isOver = true;
  await Promise.all(joining);
  await waitFor(() => seen.left.length >= joined.length, "the last member to leave");
  stop.abort();
  await watching;
  assert.deepEqual(seen.joined, seen.joined.toSorted());
  assert.equal(new Set(joined).size, joined.length);
  assert.deepEqual(seen.joined, joined.toSorted());
  assert.deepEqual(seen.left.toSorted(), seen.joined);
});
