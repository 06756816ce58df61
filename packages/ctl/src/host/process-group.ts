/** The end of a group of processes: a program, and all that it has started. */
import { execFile, spawn } from "node:child_process";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

const POLL_MS = 50;

/** Windows has neither process groups nor SIGTERM. */
export const HAS_PROCESS_GROUPS: boolean = process.platform !== "win32";

/**
 * Asks the group with SIGTERM to end, and kills what is left of it after the grace period. Resolves when nothing is
 * left, or all is killed.
 */
export async function endGroup(leader: number, graceMs: number): Promise<void> {
  if (!HAS_PROCESS_GROUPS) return killTree(leader);
  const deadline = performance.now() + graceMs;
  signalGroup(leader, "SIGTERM");
  while (signalGroup(leader, 0)) {
    const left = deadline - performance.now();
    if (left <= 0) {
      signalGroup(leader, "SIGKILL");
      return;
    }
    await sleep(Math.min(POLL_MS, left));
  }
}

/** Kills a Windows process and its descendants, or the process alone if `taskkill` fails. */
async function killTree(pid: number): Promise<void> {
  // Windows would look for a bare name in the working directory first.
  const taskkill = join(process.env["SystemRoot"] ?? "C:/Windows", "System32/taskkill.exe");
  const error = await new Promise((resolve) => {
    execFile(taskkill, ["/f", "/t", "/pid", String(pid)], resolve);
  });
  if (error !== null) signalGroup(pid, "SIGKILL");
}

/** False when the group has no process any more. */
function signalGroup(leader: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(HAS_PROCESS_GROUPS ? -leader : leader, signal);
  } catch {
    return false;
  }
}

/** Waits for the end of its input, which comes when the process at the other end is gone. */
const GUARD = 'read -r end; kill -s TERM -- "-$1"; sleep "$2"; kill -s KILL -- "-$1"';

/**
 * Ends the group in the same way if this process is killed meanwhile, which it could not notice itself. Returns a
 * function that ends the guard.
 */
export function guardGroup(leader: number, graceMs: number): () => void {
  // On Windows, libuv puts the program in a job object that ends with this process.
  if (!HAS_PROCESS_GROUPS) return () => undefined;
  const seconds = Math.ceil(graceMs / 1000);
  const guard = spawn("sh", ["-c", GUARD, "guard", String(leader), String(seconds)], {
    stdio: ["pipe", "ignore", "ignore"],
    detached: true, // Ctrl-C at a terminal would end it, too
  });
  guard.on("error", () => undefined); // A system without a shell has no guard.
  return () => void guard.kill("SIGKILL");
}
