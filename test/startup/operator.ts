/** An operator's steps around a start that may be refused. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type DryRunSummary, parseDryRunSummary } from "@kvorum/proto";
import type { Member } from "../harness/member.ts";
import { launcher } from "../harness/server-kind.ts";
import { minimalEnv, runCommand, type RunResult } from "../harness/run-command.ts";

type Flags = Readonly<Record<string, string>>;

function runKvorum(member: Member, flags: Flags): Promise<RunResult> {
  const [program = "", ...args] = launcher("kvorum");
  const words = Object.entries({ ...member.flags, ...flags }).map(([k, v]) => `--${k}=${v}`);
  return runCommand(program, [...args, ...words], {
    timeoutMs: 60_000,
    env: minimalEnv({ KVORUM_DRY_RUN_JSON: "1" }),
  });
}

/** Lists the paths under a directory, with a digest of each file. */
export function fingerprint(directory: string): string[] | undefined {
  if (!existsSync(directory)) return undefined;
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .map((entry) => {
      const path = join(entry.parentPath, entry.name);
      const content = entry.isFile() ? readFileSync(path) : "";
      return `${path} ${createHash("sha1").update(content).digest("hex")}`;
    })
    .sort();
}

export async function expectDryRun(
  member: Member,
  flags: Flags,
  code: number,
  pattern: RegExp,
): Promise<DryRunSummary | undefined> {
  const result = await runKvorum(member, { ...flags, "dry-run": "true" });
  assert.equal(result.code, code, result.stdout + result.stderr);
  assert.match(result.stdout, pattern);
  return parseDryRunSummary(result.stdout.trimEnd().split("\n").at(-1)!);
}

/** Asserts that a dry run predicts the refusal, and that neither changes the directory. Resolves to the message. */
export async function expectRefusal(
  member: Member,
  flags: Flags,
  pattern: RegExp,
): Promise<string> {
  const directory = flags["data-dir"] ?? member.dataDir;
  const before = fingerprint(directory);
  await expectDryRun(member, flags, 1, pattern);
  const { code, stderr } = await runKvorum(member, flags);
  assert.equal(code, 1, stderr);
  const { msg, error } = JSON.parse(stderr.trim().split("\n").at(-1)!) as Record<string, string>;
  assert.notEqual(msg, "discovery failed");
  assert.match(error!, pattern);
  assert.deepEqual(fingerprint(directory), before);
  return error!;
}
