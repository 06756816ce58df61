/** Reads the CPU time and memory usage of processes from /proc. Linux only. */
import { readFileSync, writeFileSync } from "node:fs";

const TICKS_PER_SECOND = 100;
/** Indexes into the fields of /proc/<pid>/stat after the command's name, which may contain spaces. */
const USER_TICKS = 11;
const SYSTEM_TICKS = 12;
/** The corresponding fields for child processes that have exited. */
const CHILDREN_USER_TICKS = 13;
const CHILDREN_SYSTEM_TICKS = 14;

function statFields(pid: number | "self"): string[] {
  const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  return stat.slice(stat.lastIndexOf(")") + 2).split(" ");
}

/** Returns the total CPU time of the processes, including all their threads. */
export function cpuSeconds(pids: readonly number[]): number {
  let ticks = 0;
  for (const pid of pids) {
    const fields = statFields(pid);
    ticks += Number(fields[USER_TICKS]) + Number(fields[SYSTEM_TICKS]);
  }
  return ticks / TICKS_PER_SECOND;
}

/** Returns the CPU time of a process's main thread, whose ID equals the process ID. */
export function mainThreadSeconds(pid: number): number {
  return Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, "utf8")) / 1e9;
}

/** Returns the total CPU time of this process's exited children. */
export function exitedChildrenCpuSeconds(): number {
  const fields = statFields("self");
  const ticks = Number(fields[CHILDREN_USER_TICKS]) + Number(fields[CHILDREN_SYSTEM_TICKS]);
  return ticks / TICKS_PER_SECOND;
}

function statusMiB(pid: number, field: string): number {
  const line = new RegExp(`^${field}:\\s+(\\d+) kB`, "m");
  return Number(line.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1] ?? 0) / 1024;
}

/** Resident memory of the largest of the processes. */
export function residentMiB(pids: readonly number[]): number {
  return Math.max(...pids.map((pid) => statusMiB(pid, "VmRSS")));
}

/** Resident memory of the largest process that no file backs. The kernel cannot reclaim it under a memory limit. */
export function anonymousMiB(pids: readonly number[]): number {
  return Math.max(...pids.map((pid) => statusMiB(pid, "RssAnon")));
}

/** Peak resident memory of any of the processes since `resetPeak`. */
export function peakMiB(pids: readonly number[]): number {
  return Math.max(...pids.map((pid) => statusMiB(pid, "VmHWM")));
}

export function resetPeak(pids: readonly number[]): void {
  for (const pid of pids) writeFileSync(`/proc/${pid}/clear_refs`, "5");
}
