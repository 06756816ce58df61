/** Locks and elections provide mutual exclusion between etcd's Go client and ours. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { type Client, Election, keyMissing, Mutex, putOp } from "@kvorum/client";
import type { Cluster } from "../harness/cluster.ts";
import { goTools } from "../harness/go-tools.ts";
import { runCommand, type RunResult } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";
import { connect, startCluster } from "./connect.ts";

const tools = await goTools("contender");
const ROUNDS = 15;

type Kind = "lock" | "election";

function runContender(program: string, cluster: Cluster, kind: Kind): Promise<RunResult> {
  const flags = { endpoints: cluster.endpoints, kind, name: "shared", guard: "guard" };
  const args = Object.entries(flags).map(([flag, value]) => `-${flag}=${value}`);
  return runCommand(program, [...args, `-rounds=${ROUNDS}`], { timeoutMs: 60_000 });
}

/** Fails if another client is in the critical section. Each client holds the guard key while inside. */
async function assertExclusive(client: Client): Promise<void> {
  const guard = client.txn().if(keyMissing("guard")).success(putOp("guard", "ours"));
  assert.equal((await guard.commit()).succeeded, true, "mutual exclusion violated");
  await client.kv.deleteRange({ key: "guard" });
}

describe("mutual exclusion with Go programs", { skip: tools.skip }, () => {
  if (tools.skip !== false) return;
  const program = tools.path.contender;

  test("only one client holds the lock at a time", async (t) => {
    const cluster = await startCluster(t, { size: 3 });
    const client = connect(t, cluster);
    const mutex = new Mutex(await client.session({ ttlSeconds: 30 }), "shared");
    await mutex.lock();
    const running = runContender(program, cluster, "lock");
    await waitForBothQueued(client);
    await mutex.unlock();
    for (let round = 0; round < ROUNDS; round++) {
      await mutex.lock();
      await assertExclusive(client);
      await mutex.unlock();
    }
    assert.deepEqual(await readOutput(running), `entered ${ROUNDS} times\n`);
  });

  test("only one client is the leader at a time", async (t) => {
    const cluster = await startCluster(t, { size: 3 });
    const client = connect(t, cluster);
    const election = new Election(await client.session({ ttlSeconds: 30 }), "shared");
    await election.campaign("ours");
    const running = runContender(program, cluster, "election");
    await waitForBothQueued(client);
    await election.resign();
    for (let round = 0; round < ROUNDS; round += 2) {
      await election.campaign("ours");
      await assertExclusive(client);
      await election.resign();
      await client.withLeadership("shared", () => assertExclusive(client));
    }
    assert.deepEqual(await readOutput(running), `entered ${ROUNDS} times\n`);
  });
});

/** Waits until both clients are queued, so that the Go client has to wait at least once. */
function waitForBothQueued(client: Client): Promise<boolean> {
  const range = { key: "shared/", rangeEnd: "shared0", countOnly: true };
  const condition = async (): Promise<boolean> => (await client.kv.range(range)).count === 2;
  return waitFor(condition, "the Go client to queue");
}

async function readOutput(running: Promise<RunResult>): Promise<string> {
  const { code, stdout, stderr } = await running;
  assert.equal(code, 0, stderr);
  return stdout;
}
