/**
 * Checks the client library's failover: while one member at a time fails, its requests are linearizable, no write is
 * applied twice, and its watches deliver each event once. `SEED=7` draws other requests and faults.
 */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { type Client, prefixRange } from "@kvorum/client";
import { Prng } from "../../packages/server/src/lib/testing/prng.ts";
import { connect, text } from "../client/connect.ts";
import { Cluster } from "../harness/cluster.ts";
import { goTools } from "../harness/go-tools.ts";
import type { Member } from "../harness/member.ts";
import { runCommand } from "../harness/run-command.ts";
import { PermanentError, waitFor, waitForMore } from "../harness/wait-for.ts";
import { PeerNetwork } from "../migration/peer-network.ts";
import { type Change, findViolations } from "./find-violations.ts";
import { ResponseDropper } from "./response-dropper.ts";
import { type Operation, PREFIX, Workload } from "./workload.ts";

const SEED = Number(process.env["SEED"] ?? 1);
const CYCLES = process.env["KVORUM_TEST_LONG"] === undefined ? 1 : 4;
const WORKERS_PER_CLIENT = 4;
const REQUESTS_PER_PHASE = 60;
const DROPPED_RESPONSES = 12;

const tools = await goTools("linearizability");

interface Scene {
  readonly cluster: Cluster;
  readonly network: PeerNetwork;
  readonly dropper: ResponseDropper;
}

/** Each starts a fault, and returns the function that ends it. */
const FAULTS: Record<string, (member: Member, scene: Scene) => Promise<() => unknown>> = {
  async killed(member) {
    await member.kill();
    return () => member.start();
  },
  async frozen(member) {
    member.pause();
    return () => member.resume();
  },
  async "cut off"(member, { cluster, network }) {
    network.isolate(member, BigInt((await cluster.statusOf(member)).id));
    await waitFor(async () => (await cluster.statusOf(member)).leader === "0", "the leader's loss");
    return () => network.heal();
  },
};

async function startScene(t: TestContext): Promise<Scene> {
  const flags = { "heartbeat-interval": "50", "election-timeout": "500" };
  const cluster = await Cluster.create({ size: 3, flags });
  const [network, dropper] = [new PeerNetwork(), new ResponseDropper(PREFIX)];
  t.after(() => {
    dropper.close();
    network.close();
    return cluster.dispose();
  });
  await network.attach(cluster);
  await cluster.startAll();
  return { cluster, network, dropper };
}

/** Starts a watch from the first revision. The returned function waits until it has reached a revision. */
function watchChanges(client: Client): (revision: number) => Promise<Change[]> {
  const changes: Change[] = [];
  let failure: unknown;
  const collect = async (): Promise<void> => {
    for await (const { kv } of client
      .watch({ ...prefixRange(PREFIX), startRevision: 1 })
      .events()) {
      changes.push({ revision: kv!.modRevision, key: text(kv!.key), value: text(kv!.value) });
    }
  };
  collect().catch((error: unknown) => (failure = error));
  return async (revision) => {
    await waitFor(() => {
      if (failure !== undefined) throw new PermanentError("a watch failed", { cause: failure });
      return (changes.at(-1)?.revision ?? 0) >= revision;
    }, `a watch to reach revision ${revision}`);
    return changes.filter((change) => change.revision <= revision);
  };
}

async function injectFaults(
  t: TestContext,
  scene: Scene,
  workload: Workload,
  prng: Prng,
): Promise<void> {
  const { cluster, dropper } = scene;
  const makeProgress = (): Promise<void> =>
    waitForMore(() => workload.succeeded, REQUESTS_PER_PHASE, "successful requests");
  const faults = Object.entries(FAULTS);
  await makeProgress();
  for (let count = 0; count < DROPPED_RESPONSES; count++) {
    await dropper.dropNext();
    await waitForMore(() => workload.succeeded, 10, "requests after a lost response");
  }
  while (faults.length > 0) {
    const [name, start] = faults.splice(prng.nextInt(faults.length), 1)[0]!;
    const leader = await cluster.leader();
    const followers = cluster.members.filter((member) => member !== leader);
    const victim = prng.chance(0.6) ? leader : followers[prng.nextInt(2)]!;
    t.diagnostic(`round ${++workload.round}: ${victim === leader ? "leader" : "follower"} ${name}`);
    const end = await start(victim, scene);
    await makeProgress();
    await end();
    await waitFor(() => cluster.clientOf(victim).get("none").exec(), `${victim.name} to recover`);
    await makeProgress();
  }
}

async function checkWithPorcupine(history: readonly Operation[]): Promise<string> {
  assert.ok(tools.skip === false);
  const options = { input: JSON.stringify(history), timeoutMs: 150_000 };
  const { stdout, stderr, code } = await runCommand(
    tools.path.linearizability,
    ["--recorded"],
    options,
  );
  assert.equal(code, 0, stderr);
  return (JSON.parse(stdout) as { result: string }).result;
}

test(`the client's history under faults is linearizable, seed ${SEED}`, {
  skip: tools.skip,
}, async (t) => {
  const scene = await startScene(t);
  const { cluster, dropper } = scene;
  const prng = new Prng(SEED);
  const workload = new Workload();
  t.after(() => workload.stop());
  const relays = await Promise.all(
    cluster.members.map(({ clientPort }) => dropper.listen(clientPort)),
  );
  const watches = relays.map((_relay, first) => {
    const endpoints = [...relays.slice(first), ...relays.slice(0, first)];
    const client = connect(t, cluster, { endpoints });
    for (let count = 0; count < WORKERS_PER_CLIENT; count++) {
      workload.addWorker(client, new Prng(prng.nextUint32()));
    }
    return watchChanges(client);
  });
  for (let cycle = 0; cycle < CYCLES; cycle++) await injectFaults(t, scene, workload, prng);
  await workload.stop();

  const { history } = workload;
  const unknown = history.filter(({ outcome }) => outcome === "unknown").length;
  t.diagnostic(
    `${history.length} requests: ${workload.succeeded} succeeded, ${unknown} have an unknown outcome`,
  );
  const direct = connect(t, cluster);
  const { revision } = (await direct.kv.range({ key: PREFIX })).header!;
  const changes = await watchChanges(direct)(revision);
  // The store starts at revision 1, and each write changes one key.
  assert.deepEqual(
    changes.map((change) => change.revision),
    Array.from({ length: revision - 1 }, (_none, index) => index + 2),
  );
  assert.deepEqual(
    { porcupine: await checkWithPorcupine(history), violations: findViolations(history, changes) },
    { porcupine: "Ok", violations: [] },
  );
  for (const watch of watches) assert.deepEqual(await watch(revision), changes);
  assert.ok(unknown > 0, "no fault interrupted a write");
});
