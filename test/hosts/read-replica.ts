/** The read replica that accompanies some rounds, and the faults that are aimed at it. */
import assert from "node:assert/strict";
import { type Fault, cut, kill } from "./fault-kinds.ts";
import type { Round } from "./round.ts";
import { addMember } from "./secure-setup.ts";

export async function addReplica({ cluster, workload, log }: Round): Promise<void> {
  const host = cluster.spare;
  log(`  ${host.name} joins as a read replica`);
  await addMember(cluster.operator, host, "--read-replica");
  cluster.replica = host;
  await workload.start();
}

/** Leaves the replica alone in a third of the rounds. */
export async function disturbReplica({ cluster, random, log }: Round): Promise<Fault[]> {
  const { replica, hosts } = cluster;
  const name = random.pick(["none", "isolated", "killed"] as const);
  if (replica === undefined || name === "none") return [];
  log(`  ${name}: read replica ${replica.name}`);
  if (name === "killed") return [await kill(cluster, [replica])];
  return [await cut(replica, hosts, random.pick(["drop", "reject"] as const))];
}

/** Checks that nothing has promoted the replica, and removes it. */
export async function removeReplica({ cluster, workload }: Round): Promise<void> {
  const { replica, operator } = cluster;
  if (replica === undefined) return;
  const { members } = await cluster.retry([replica], (client) => client.cluster.memberList());
  const replicas = members.filter(({ isReadReplica }) => isReadReplica).map(({ name }) => name);
  assert.deepEqual(replicas, [replica.name]);
  cluster.replica = undefined;
  await workload.start();
  replica.mayExit = true;
  await operator.retry("member", "remove", replica.name, "--if-exists");
  await replica.wipe();
}
