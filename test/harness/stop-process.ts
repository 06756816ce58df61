import { readProcess } from "../../packages/ctl/src/io/process-table.ts";

/** A process that waits for a stalled disk, or is traced, never reports that it has stopped. */
const WAIT_MS_MAX = 2000;

/**
 * Sends SIGSTOP, and blocks until it has taken effect. On a busy host, the other threads can still serve a request before
 * the one that receives the signal is scheduled.
 */
export function stopProcess(pid: number): void {
  process.kill(pid, "SIGSTOP");
  const deadlineMs = performance.now() + WAIT_MS_MAX;
  const neverNotified = new Int32Array(new SharedArrayBuffer(4));
  while (readProcess(pid)?.isStopped === false && performance.now() < deadlineMs) {
    Atomics.wait(neverNotified, 0, 0, 1);
  }
}
