/** Tracks a program and its descendants, also those that change their process group or session, or lose their parent. */
import { attempt } from "@kvorum/proto";
import { adoptOrphans, reap } from "./native-process.ts";
import { FAST_POLL_MS, FASTEST_POLL_MS } from "./pause.ts";
import {
  hasProcessTable,
  type ProcessEntry,
  readProcess,
  readProcessTable,
  selectTrees,
} from "./process-table.ts";
import { startWatchdog, type Watchdog } from "./watchdog.ts";

/** Limits the periodic scans to half a percent of the time, however many processes the host has. */
const SCAN_DELAY_FACTOR = 200;

/** Returns false if the process or group is gone, or belongs to another user. */
export function send(target: number, signal: NodeJS.Signals | 0): boolean {
  return attempt(() => process.kill(target, signal)) ?? false;
}

export interface TreeOptions {
  readonly graceMs: number;
  /** True if the program leads a new session and process group. */
  readonly detached: boolean;
  readonly adoptsOrphans: boolean;
}

export class ProcessTree {
  readonly #detached: boolean;
  readonly #hasTable = hasProcessTable();
  readonly #adoptsOrphans: boolean;
  readonly #createdMs = performance.now();
  readonly #watchdog: Watchdog;
  /** The descendants that this process had before the program, such as the reader of a shell's `>(...)`. */
  readonly #unrelated: ReadonlySet<string>;
  /** A detached program's descendants cannot be in this session, so its orphans are those of unrelated processes. */
  readonly #unrelatedSession: number | undefined;
  #root: number | undefined;
  #members: readonly ProcessEntry[] | undefined;
  #nextScan: NodeJS.Timeout | undefined;
  #scanAfterExit: NodeJS.Timeout | undefined;

  /** Must run before the program starts. */
  constructor({ graceMs, detached, adoptsOrphans }: TreeOptions) {
    this.#detached = detached;
    this.#watchdog = startWatchdog(graceMs, this.#hasTable);
    const earlier = selectTrees(readProcessTable(), ({ parent }) => parent === process.pid);
    this.#unrelated = new Set(earlier.map(({ identity }) => identity));
    this.#unrelatedSession = detached ? readProcess(process.pid)?.session : undefined;
    this.#adoptsOrphans = adoptsOrphans && this.#hasTable && adoptOrphans(true);
    process.on("SIGCHLD", this.#onChildExit);
  }

  readonly #onChildExit = (): void => {
    this.#scanAfterExit ??= setTimeout(() => {
      this.#scanAfterExit = undefined;
      this.#scan();
    }, FASTEST_POLL_MS);
  };

  track(root: number): void {
    this.#root = root;
    this.#watchdog.setTargets([this.#detached ? -root : root]);
    this.#scan();
  }

  /** Returns the running processes. The periodic scan remembers a process whose parent exits later. */
  #scan(): readonly ProcessEntry[] {
    const root = this.#root;
    if (root === undefined || !this.#hasTable) return [];
    const startMs = performance.now();
    const known = this.#members && new Set(this.#members.map(({ identity }) => identity));
    const found = selectTrees(
      readProcessTable(),
      ({ pid, identity, parent, session }) =>
        (known?.has(identity) ?? pid === root) ||
        (this.#detached && session === root) ||
        (this.#adoptsOrphans &&
          parent === process.pid &&
          !this.#unrelated.has(identity) &&
          session !== this.#unrelatedSession),
    );
    for (const { pid, parent, hasExited } of found) {
      if (hasExited && parent === process.pid && pid !== root) reap(pid);
    }
    this.#members = found.filter(({ hasExited }) => !hasExited);
    this.#watchdog.setTargets(this.#getTargets(this.#members));
    // A young program is the most likely to start others.
    const ageMs = startMs - this.#createdMs;
    const delayMs = Math.min(ageMs, SCAN_DELAY_FACTOR * (performance.now() - startMs));
    clearTimeout(this.#nextScan);
    this.#nextScan = setTimeout(() => this.#scan(), Math.max(FAST_POLL_MS, delayMs));
    return this.#members;
  }

  /** Names each process once. A signal to the group also reaches a process that has started since the scan. */
  #getTargets(members: readonly ProcessEntry[]): number[] {
    const root = this.#root;
    if (root === undefined || !this.#detached) return members.map(({ pid }) => pid);
    return [-root, ...members.filter(({ group }) => group !== root).map(({ pid }) => pid)];
  }

  isRunning(): boolean {
    if (!this.#hasTable) return this.signal(0);
    // A scan misses a process that starts during it, and whose parent exits during it.
    return this.#scan().length > 0 || this.#scan().length > 0;
  }

  /** Returns false if no running process has received the signal. */
  signal(signal: NodeJS.Signals | 0, exceptGroup?: number): boolean {
    const members = this.#scan().filter(({ group }) => group !== exceptGroup);
    const isReachable = members.some(({ pid }) => send(pid, 0));
    const results = this.#getTargets(members).map((target) => send(target, signal));
    return this.#hasTable ? isReachable : results.includes(true);
  }

  /** Continues the processes that are stopped. */
  resume(): void {
    for (const { pid, isStopped } of this.#scan()) if (isStopped) send(pid, "SIGCONT");
  }

  [Symbol.dispose](): void {
    this.#root = undefined;
    clearTimeout(this.#nextScan);
    clearTimeout(this.#scanAfterExit);
    process.off("SIGCHLD", this.#onChildExit);
    if (this.#adoptsOrphans) adoptOrphans(false);
    this.#watchdog.stop();
  }
}
