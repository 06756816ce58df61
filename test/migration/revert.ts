/** Takes a stopped Kvorum member back to etcd, as an operator does. */
import assert from "node:assert/strict";
import type { Member } from "../harness/member.ts";
import { runCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import type { MixedCluster } from "./mixed-cluster.ts";

/** Runs `kvorum` with the member's flags and further ones. */
export function runKvorum(member: Member, ...flags: string[]): ReturnType<typeof runCommand> {
  const [program, ...args] = launcher("kvorum");
  const own = member.argv.slice(member.command.length);
  return runCommand(program!, [...args, ...own, "--adopt-etcd-data", ...flags], {
    timeoutMs: 120_000,
  });
}

/** Resolves to the output. */
export async function revertDirectory(member: Member, ...flags: string[]): Promise<string> {
  const { code, stdout, stderr } = await runKvorum(member, "--revert-to-etcd", ...flags);
  assert.equal(code, 0, stderr);
  return stdout;
}

/** Converts stopped members, and starts etcd on all of them. */
export async function revert(mixed: MixedCluster, ...members: Member[]): Promise<void> {
  for (const member of members) assert.match(await revertDirectory(member), /^Converted /m);
  for (const member of members) {
    mixed.setKind(member, "etcd");
    member.spawn();
  }
  for (const member of members) await member.ready(mixed.wait.timeoutMs);
}
