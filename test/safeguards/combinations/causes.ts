/** The ways in which one client misbehaves. Its own errors are evidence for the probes, and never failures. */
import assert from "node:assert/strict";
import { prefixRange } from "@kvorum/client";
import type { CallKind } from "../evidence.ts";
import { LARGE_PREFIX } from "../fill.ts";
import { GoProgram } from "../go-program.ts";
import { findPrograms } from "../programs.ts";
import { clientUrlOf, MIB } from "../testbed.ts";
import { countInitialKeys, rewrittenBytesPerSecond } from "./data.ts";
import { type Factor, type Run, RUN_SECONDS, type Setup } from "./factor.ts";

const KIB = 1024;
/** `leak` logs in with this as both name and password. */
const USER = "batch";
const LIMITED_REQUESTS_PER_SECOND = 20;
/** A slow reader reads this share of what the applications write. */
const READ_SHARE = 1 / 4;
/** A member's runtime takes this much of the 70% of its memory that the data and the clients may fill. */
const RUNTIME_BYTES = 80 * MIB;
/** A leak grows between these shares of the clients' memory, so that the activities meet it before and after it is restrained. */
const LEAK_SHARES = { first: 0.7, last: 1.1 };

interface LoopReport {
  readonly calls: number;
  readonly slowBytes: number;
  readonly errors: readonly string[];
}

/** Runs `leak` until the activities are complete and the applications have made progress beside it. */
async function misbehave<Report>(run: Run, args: readonly string[]): Promise<Report> {
  const { bed, applications, target, idle } = run;
  const endpoint = `--endpoint=${new URL(clientUrlOf(target)).host}`;
  const { leak: path } = await findPrograms();
  const program = new GoProgram<Report>(path, [...bed.tlsFlagsOf(USER), endpoint, ...args]);
  try {
    await idle;
    const report = await program.report(bed.patienceMs);
    await applications.waitForProgress();
    return report;
  } finally {
    program.kill();
  }
}

async function loop(run: Run, call: CallKind, ...args: string[]): Promise<LoopReport> {
  const report = await misbehave<LoopReport>(run, args);
  for (const error of report.errors) run.bed.evidence.addError(error, call);
  return report;
}

/** The cause has its own user, which a limit or a block can name. Only root may download a snapshot. */
async function addUser({ bed }: Setup): Promise<void> {
  await bed.client.auth.userAdd(USER, USER);
  await bed.client.auth.userGrantRole(USER, "root");
}

function slowReader(what: string, call: CallKind): Factor {
  return {
    prepare: addUser,
    run: async (run) => {
      const rate = Math.round(READ_SHARE * rewrittenBytesPerSecond(run.valueBytes));
      const { calls, slowBytes } = await loop(run, call, `--per-second=${rate}`, what);
      const evidence = `${Math.round(slowBytes / KIB)} KiB read slowly, ${calls} calls ended`;
      assert.ok(slowBytes > rate, evidence);
      return evidence;
    },
  };
}

function leak(what: string, bytesEach: number): Factor {
  return {
    prepare: addUser,
    run: async (run) => {
      const clientBytes = 0.7 * run.bed.limitBytes - RUNTIME_BYTES;
      const count = Math.round((LEAK_SHARES.last * clientBytes) / bytesEach);
      const burst = Math.round((LEAK_SHARES.first * clientBytes) / bytesEach);
      const rate = Math.ceil((count - burst) / RUN_SECONDS);
      const args = [`--count=${count}`, `--burst=${burst}`, `--per-second=${rate}`, what];
      const { opened, lost } = await misbehave<{ opened: number; lost: number }>(run, args);
      const evidence = `${opened} opened, ${lost} refused or closed`;
      assert.ok(opened > 0, evidence);
      return evidence;
    },
  };
}

function flood(what: string, call: CallKind): Factor {
  return {
    prepare: addUser,
    run: async (run) => {
      const { calls, errors } = await loop(run, call, what);
      assert.ok(calls > 0, "no call has ended");
      return `${calls} calls, ${errors.length} distinct errors`;
    },
  };
}

/** The operator applies the limit or the block while the client is sending. */
function throttled(outcome: string, command: readonly string[]): Factor {
  return {
    isKvorumOnly: true,
    prepare: addUser,
    run: async (run) => {
      const { bed, operator } = run;
      const [{ calls }] = await Promise.all([
        loop(run, "write", "requests"),
        operator.inTurn(() => operator.run("kvorumctl", command)),
      ]);
      await bed.collectEvidence();
      const isThrottled = bed.evidence.hasMetric("kvorum_throttled_requests_total", outcome);
      assert.ok(isThrottled, `no request was ${outcome}`);
      return `${calls} calls, some ${outcome}`;
    },
  };
}

async function deleteInitialKeys(run: Run): Promise<string> {
  const { bed, applications, target, valueBytes, onset } = run;
  await applications.waitForCachedKeys(countInitialKeys(valueBytes));
  await onset;
  const options = { endpoint: clientUrlOf(target) };
  // The deletion takes its turn, because it would fail on a member that is restarting.
  const { deleted } = await run.operator.inTurn(() =>
    bed.client.kv.deleteRange(prefixRange(LARGE_PREFIX), options),
  );
  await applications.waitForCachedKeys(0);
  return `${deleted} keys deleted`;
}

export const CAUSES: Readonly<Record<string, Factor>> = {
  "slow-watch": slowReader("slow-watch", "watch"),
  "leaked-watchers": leak("watchers", 2.75 * KIB),
  "watch-loop": flood("watch-loop", "watch"),
  "limited-client": throttled(
    "delayed",
    `limit set user ${USER} --requests ${LIMITED_REQUESTS_PER_SECOND}`.split(" "),
  ),
  "slow-range": slowReader("slow-range", "read"),
  "leaked-connections": leak("watch-connections", 96 * KIB),
  "large-deletion": { run: deleteInitialKeys },
  "login-flood": flood("logins", "login"),
  "slow-snapshot": slowReader("slow-snapshot", "other"),
  "leaked-leases": leak("leases", 32 * KIB),
  "blocked-client": throttled("blocked", `block set user ${USER} --for 10m`.split(" ")),
};
