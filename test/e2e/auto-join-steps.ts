/** Steps that the tests of `--auto-join` share. */
import type { TestContext } from "node:test";
import type { Member } from "../harness/member.ts";
import { AutoJoinCluster, killAll, startAll } from "./auto-join-cluster.ts";

/** Starts a cluster that holds `k=v`. `configure` is called before each member starts. */
export async function startCluster<const Names extends string[]>(
  t: TestContext,
  names: Names,
  configure?: (member: Member, cluster: AutoJoinCluster) => void,
): Promise<{ cluster: AutoJoinCluster; members: { [Position in keyof Names]: Member } }> {
  const cluster = new AutoJoinCluster();
  t.after(() => cluster.dispose());
  const members = await cluster.list<Names>(...names);
  for (const member of members) configure?.(member, cluster);
  await startAll(members);
  await cluster.ctl().out("put", "k", "v");
  return { cluster, members };
}

export async function loseDisks(members: readonly Member[]): Promise<void> {
  await killAll(members);
  for (const member of members) member.wipe();
}

export async function memberNames(cluster: AutoJoinCluster, through: Member): Promise<string[]> {
  const { members } = await cluster.client([through]).cluster.memberList();
  return members.map(({ name }) => name).sort();
}

export function getValue(cluster: AutoJoinCluster, through: Member): Promise<string> {
  return cluster.ctl([through]).out("get", "k", "--print-value-only");
}
