/** Steps that the tests of `--auto-join` share. */
import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import type { TestContext } from "node:test";
import type { Ctl } from "../harness/ctl.ts";
import type { Member } from "../harness/member.ts";
import { waitFor } from "../harness/wait-for.ts";
import { AutoJoinCluster, killAll, startAll } from "./auto-join-cluster.ts";

export const WAIT = { timeoutMs: 60_000 };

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

/** Runs the first command that the member logs after `text`, and returns the log line. */
export async function follow(member: Member, text: string, ctl?: Ctl): Promise<string> {
  await member.waitForLog(text, WAIT.timeoutMs);
  const line = member.log.findLast((logged) => logged.includes(text))!;
  const command = /`([^`]+)`/.exec(line.slice(line.indexOf(text)))![1]!;
  if (ctl === undefined) {
    await member.stop();
    execSync(command);
  } else await ctl.out(...command.split(" ").slice(1));
  return line;
}

export async function assertHealthy(
  cluster: AutoJoinCluster,
  members: readonly Member[],
): Promise<void> {
  await Promise.all(members.map((member) => member.ready(120_000)));
  for (const member of members) assert.equal(await getValue(cluster, member), "v\n");
  assert.deepEqual(
    await memberNames(cluster, members[0]!),
    members.map(({ name }) => name),
  );
  await waitFor(() => cluster.ctl(members).out("status"), "status to pass", WAIT);
}
