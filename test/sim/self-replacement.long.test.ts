import assert from "node:assert/strict";
import { test } from "node:test";
import { Machine } from "./self-replacement/machine.ts";
import { Scenario } from "./self-replacement/scenario.ts";
import { Simulation } from "./self-replacement/simulation.ts";

function create(...names: string[]): [Scenario, Machine, Machine, Machine] {
  const scenario = new Scenario(...names);
  return [scenario, ...(scenario.machines as [Machine, Machine, Machine])];
}

/** Runs until `b` is a learner with data in the cluster of `a`, which has no record to promote it by. */
async function startLearner(): Promise<[Scenario, Machine, Machine]> {
  const [scenario, a, b] = create("a", "b");
  a.omitsRecords = true;
  a.start();
  b.start();
  await scenario.until(() => b.sim?.member?.isLearner === true, 0.1);
  // Its request for promotion may be in flight.
  scenario.network.disconnect(b.identity!.memberId, a.identity!.memberId);
  const endMs = scenario.time.nowMs + 100;
  await scenario.until(() => scenario.time.nowMs > endMs);
  return [scenario, a, b];
}

test("the simulation finds a second cluster if silence counts as an empty disk", async () => {
  const runSeeds = async (): Promise<void> => {
    for (let seed = 7; seed <= 40; seed++) await new Simulation(seed, { plant: true }).run();
  };
  await assert.rejects(runSeeds, /a second cluster runs/);
});

test("a member with the data of a replaced cluster keeps it, and says how to join the new one", async () => {
  const [scenario, a, b, c] = create("a", "b", "c");
  await scenario.serve(a, b, c);
  const { identity } = c;
  c.crash();
  a.loseDisk();
  b.loseDisk();
  scenario.listed = [a, b];
  await scenario.serve(a, b);
  scenario.listed = [a, b, c];
  c.start();
  await scenario.untilWaiting(c, /runs on a, b\. Keep this member.*mv \/data\/member/);
  assert.deepEqual(c.identity, identity);

  // Without the other cluster, this is an ordinary restart that lacks a quorum.
  a.crash();
  b.crash();
  await scenario.until(() => c.waitReason === undefined);
  c.loseDisk();
  await scenario.serve(a, b, c);
});

test("a member that was admitted just before the others lost their disks asks for a restart", async () => {
  const [scenario, a, b] = create("a", "b");
  a.start();
  b.start();
  await scenario.untilWaiting(b, /^joined as/, 0.5);
  a.loseDisk();
  a.start();
  await scenario.untilWaiting(b, /empty: a; it has received no data, so restart it/);
  b.crash();
  await scenario.serve(a, b);
});

test("a learner does not refer applicants to a leader that is gone", async () => {
  const [scenario, a] = await startLearner();
  a.loseDisk();
  a.start();
  await scenario.untilWaiting(a, /members that have data: b; if a majority has lost its data/);
});

test("a learner that restarts with --read-replica does not promote itself", async () => {
  const [scenario, a, b] = await startLearner();
  b.crash();
  b.isReadReplica = true;
  scenario.network.heal();
  await scenario.serve(b);
  assert.equal(a.sim!.member!.core.state.cluster.voters().length, 1);
});

test("an abandoned join gives way to a successor, and its member rejoins when it returns", async () => {
  const [scenario, a, b, c] = create("a", "b", "c");
  await scenario.serve(a, b, c);
  const extra = new Machine(scenario, "x", false);
  scenario.unlisted.push(extra);
  extra.start();
  await scenario.untilWaiting(extra, /^joined as/, 0.5);
  extra.sim!.pause(50_000);
  const { memberId } = c.identity!;
  c.loseDisk();
  c.start();
  await scenario.untilWaiting(c, /learner \w+ at http:..x:2380 is down/);
  assert.ok(a.sim!.member!.core.members.some(({ id }) => id === memberId));
  await scenario.serve(c);
  assert.equal(c.sim!.member!.core.members.length, 3);
  await scenario.serve(extra);
});

test("an old volume rejoins after all members that it knows have been replaced", async () => {
  const [scenario, a, b, c] = create("a", "b", "c");
  await scenario.serve(a, b, c);
  const volume = c.loseDisk();
  for (const machine of [c, a, b]) {
    machine.loseDisk();
    await scenario.serve(machine);
  }
  c.attach(volume);
  await scenario.serve(c);
  assert.equal(c.sim!.member!.core.members.length, 3);
});
