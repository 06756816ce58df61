/** Signals, stalls and measures the voters, which run on this host or in the guest of `../vm/safeguards.ts`. */
import assert from "node:assert/strict";
import { emulateLimit } from "../growth/emulated-limit.ts";
import type { Member } from "../harness/member.ts";
import { runCommand } from "../harness/run-command.ts";

const DISK_CALLS = "fdatasync,fsync,pwrite64,pwritev";
/** The exit status of `timeout` if it has ended its command. */
const TIMED_OUT = 124;

export interface Host {
  signal(member: Member, signal: "TERM" | "STOP" | "CONT"): Promise<unknown>;
  stallDisk(member: Member, seconds: number): Promise<unknown>;
  /** Resolves to the most anonymous memory that a voter has used since the last call. */
  takePeakBytes(): Promise<number>;
}

/** Returns the arguments with which strace applies `action` to a process's writes and syncs. */
export function toStraceArgs(pid: number, action: string, calls: string = DISK_CALLS): string[] {
  const inject = `-e trace=${calls} -e inject=${calls}:${action}`;
  return `-f -qq -o /dev/null ${inject} -p ${pid}`.split(" ");
}

/** Call it before the members start. */
export function createLocalHost(members: readonly Member[], limitMib: number): Host {
  const limit = emulateLimit(members, limitMib);
  return {
    signal: async ({ pid }, signal) => process.kill(pid, `SIG${signal}`),
    stallDisk: async ({ pid }, seconds) => {
      const args = [String(seconds), "strace", ...toStraceArgs(pid, `delay_enter=${seconds}s`)];
      const { code, stderr } = await runCommand("timeout", args, { timeoutMs: seconds * 4000 });
      assert.equal(code, TIMED_OUT, stderr);
    },
    takePeakBytes: async () => limit.takePeakBytes(),
  };
}
