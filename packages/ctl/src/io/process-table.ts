/** Lists the processes of a Linux host. */
import { readdirSync, readlinkSync } from "node:fs";
import { attempt } from "@kvorum/proto";
import { readProc } from "@kvorum/proto/unix";

export interface ProcessEntry {
  readonly pid: number;
  /** Includes the start time, because the kernel reuses process IDs. */
  readonly identity: string;
  readonly parent: number;
  readonly group: number;
  readonly session: number;
  readonly hasTerminal: boolean;
  /** The process group that may read the terminal, and gets its signals. */
  readonly foregroundGroup: number;
  readonly isStopped: boolean;
  readonly hasExited: boolean;
}

/** Returns undefined if there is no such process. proc_pid_stat(5) describes the fields. */
export function readProcess(pid: number): ProcessEntry | undefined {
  const text = readProc(pid, "stat");
  if (text === "") return undefined;
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  const [state, parent, group, session, terminal, foregroundGroup] = fields;
  const [threads, startTime] = [fields[17], fields[19]];
  return {
    pid,
    identity: `${pid}@${startTime}`,
    parent: Number(parent),
    group: Number(group),
    session: Number(session),
    hasTerminal: terminal !== "0",
    foregroundGroup: Number(foregroundGroup),
    isStopped: state === "T",
    // The state is that of the main thread, which others may outlive.
    hasExited: (state === "Z" || state === "X") && Number(threads) <= 1,
  };
}

/** Returns false without /proc, and if it belongs to another PID namespace, whose IDs would name other processes. */
export function hasProcessTable(): boolean {
  if (process.platform !== "linux") return false;
  return attempt(() => readlinkSync("/proc/self")) === String(process.pid);
}

export function readProcessTable(): ProcessEntry[] {
  if (!hasProcessTable()) return [];
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .flatMap((name) => readProcess(Number(name)) ?? []);
}

/** Returns the entries that `isRoot` selects, and their descendants. */
export function selectTrees(
  table: readonly ProcessEntry[],
  isRoot: (entry: ProcessEntry) => boolean,
): ProcessEntry[] {
  const selected = new Set(table.filter(isRoot));
  // The loop also visits the entries that it adds.
  for (const { pid } of selected) {
    for (const entry of table) if (entry.parent === pid) selected.add(entry);
  }
  return [...selected];
}
