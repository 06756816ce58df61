/**
 * Sets CPU affinity and priority, because a single host runs the server, its clients and everything else.
 *
 * Background processes, such as a backup client or a joining member, stand in for other hosts, so their own cost must
 * not count against the server. They get only idle CPU time and write to a RAM disk, because a file on the same disk as
 * the server's WAL would be flushed by the next WAL fsync. The process that measures latency must not wait for a CPU,
 * because that delay would be attributed to the server.
 *
 * All these processes are pinned to half of the CPUs, while the server may use all of them. A preempted server thread
 * therefore finds a free CPU immediately. Otherwise it would wait for the kernel to rebalance its run queues, which
 * takes many milliseconds. Both servers are treated the same way.
 */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";

const RAM_DISK = "/dev/shm";

const cpus = availableParallelism();
const UPPER_HALF_CPUS: readonly string[] = ["taskset", "--cpu-list", `${cpus >> 1}-${cpus - 1}`];
/**
 * Linux's SCHED_IDLE policy: runs only while no other process needs the CPU. Under the normal policy, even a
 * process with the highest nice value gets full time slices.
 */
const IDLE_POLICY: readonly string[] = ["chrt", "--idle", "0"];
/** Linux's real-time policy, which preempts normal processes. Requires privileges. */
const REALTIME_POLICY: readonly string[] = ["chrt", "--rr", "1"];

/** Returns the first wrapper command that works on this host. */
function findUsableWrapper(...wrappers: readonly (readonly string[])[]): readonly string[] {
  const isAllowed = ([program = "", ...args]: readonly string[]): boolean =>
    spawnSync(program, [...args, "true"], { stdio: "ignore" }).status === 0;
  return wrappers.find(isAllowed) ?? [];
}

const backgroundWrapper = findUsableWrapper(
  [...UPPER_HALF_CPUS, ...IDLE_POLICY],
  ["nice", "-n", "19"],
);
const realtimeWrapper = findUsableWrapper([...UPPER_HALF_CPUS, ...REALTIME_POLICY]);

/** Wraps a command so that it runs only when a CPU is free. */
export function asBackground(command: readonly string[]): string[] {
  return [...backgroundWrapper, ...command];
}

/** Wraps a command so that it runs at real-time priority, if the system permits it. */
export function asRealtime(command: readonly string[]): string[] {
  return [...realtimeWrapper, ...command];
}

/** Moves a background process to the normal scheduling policy. */
export function restoreNormalPriority(pid: number): void {
  spawnSync("chrt", ["--all-tasks", "--other", "--pid", "0", String(pid)], { stdio: "ignore" });
}

/** Creates a temporary directory, on a RAM disk if there is one. The caller removes it. */
export function makeRamDiskDir(): string {
  return mkdtempSync(join(existsSync(RAM_DISK) ? RAM_DISK : tmpdir(), "kvorum-bench-"));
}

/** Keeps every CPU busy for `timeout` milliseconds with idle-priority spin loops. */
export async function keepCpusBusy(timeout: number): Promise<void> {
  const [command = "", ...args] = asBackground([process.execPath, "-e", "for (;;);"]);
  const exits: Promise<unknown>[] = [];
  for (let cpu = 0; cpu < availableParallelism(); cpu++) {
    exits.push(once(spawn(command, args, { stdio: "ignore", timeout }), "close"));
  }
  await Promise.all(exits);
}
