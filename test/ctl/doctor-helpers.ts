/** Helpers that run `kvorumctl doctor` and inject faults into members. */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import type { Member } from "../harness/member.ts";
import type { RunOptions } from "../harness/run-command.ts";

export interface Report {
  readonly healthy: boolean;
  readonly findings: readonly {
    readonly check: string;
    readonly where: string;
    readonly problem: string;
    readonly since?: string;
    readonly next: readonly string[];
  }[];
  readonly notChecked: readonly { readonly check: string; readonly reason: string }[];
}

/** Returns the Node.js flag that preloads a module from `faults`. */
export const faultFlag = (name: string): string =>
  `--import=${join(import.meta.dirname, "faults", name)}`;

export async function getDoctorReport(
  endpoints: string,
  args: readonly string[] = [],
  options: RunOptions = {},
): Promise<Report> {
  // On a busy host, healthy members may respond more slowly than usual.
  const argv = ["doctor", "-w", "json", "--command-timeout=60s", ...args];
  const { stdout, stderr, code } = await kvorumctl(endpoints).run(argv, {
    timeoutMs: 90_000,
    ...options,
  });
  assert.equal(stderr, "");
  const report = JSON.parse(stdout) as Report;
  assert.equal(code, report.healthy ? 0 : 7);
  for (const { next, problem } of report.findings) assert.ok(next.length > 0, problem);
  return report;
}

/** Returns each finding as "<where> <check>". */
export async function listFindings(
  ...args: Parameters<typeof getDoctorReport>
): Promise<readonly string[]> {
  return (await getDoctorReport(...args)).findings.map(({ where, check }) => `${where} ${check}`);
}

/** Restarts a member with different flags or a different command. Returns a function that reverts the change. */
export async function restartWith(
  cluster: Cluster,
  member: Member,
  extraFlags: Readonly<Record<string, string>>,
  command: readonly string[] = member.command,
): Promise<() => Promise<void>> {
  const before = { flags: { ...member.flags }, command: member.command };
  const restart = async (flags: Readonly<Record<string, string>>): Promise<void> => {
    if (member.running) await member.stop();
    for (const name of Object.keys(extraFlags)) delete member.flags[name];
    Object.assign(member.flags, flags);
    await member.start();
    await cluster.leader();
  };
  member.command = command;
  await restart(extraFlags);
  return async () => {
    member.command = before.command;
    await restart(before.flags);
  };
}
