/**
 * A member running as a real `kvorum` or `etcd` process, configured only with flags that both support. A
 * restart uses the same command line and data, as an init system would.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import type { Socket } from "node:net";
import { createInterface } from "node:readline";
import { trackChild } from "./cleanup.ts";
import { minimalEnv } from "./run-command.ts";
import { launcher, testEngine } from "./server-kind.ts";
import { stopProcess } from "./stop-process.ts";
import { PermanentError, waitFor } from "./wait-for.ts";

const READY = "ready to serve client requests";
const LOG_LINES_MAX = 4_000;

export interface MemberExit {
  readonly code: number | undefined;
  readonly signal: NodeJS.Signals | undefined;
}

export interface MemberOptions {
  readonly name: string;
  /** The executable and any arguments that precede the flags. */
  readonly command: readonly string[];
  readonly flags: Readonly<Record<string, string>>;
  readonly clientPort: number;
  readonly peerPort: number;
  readonly dataDir: string;
  /** The working directory of the process. Defaults to the test's. */
  readonly cwd?: string;
}

export class Member {
  readonly name: string;
  readonly clientPort: number;
  readonly peerPort: number;
  readonly dataDir: string;
  /** Flags for the next start. Change them only while the member is stopped. */
  readonly flags: Record<string, string>;
  /** Extra environment variables for the next start. */
  readonly env: NodeJS.ProcessEnv = {};
  /** The executable for the next start, and any arguments that precede the flags. */
  command: readonly string[];
  readonly #cwd: string | undefined;
  #child: ChildProcess | undefined;
  #exit: MemberExit | undefined;
  #log: string[] = [];
  /** Index in `#log` of the current run's first line. */
  #runStart = 0;

  constructor(options: MemberOptions) {
    this.name = options.name;
    this.clientPort = options.clientPort;
    this.peerPort = options.peerPort;
    this.dataDir = options.dataDir;
    this.flags = { ...options.flags };
    this.command = options.command;
    this.#cwd = options.cwd;
  }

  /** host:port, in the format of `--endpoints`. */
  get endpoint(): string {
    return `127.0.0.1:${this.clientPort}`;
  }

  get clientUrl(): string {
    return `http://${this.endpoint}`;
  }

  get peerUrl(): string {
    return `http://127.0.0.1:${this.peerPort}`;
  }

  get running(): boolean {
    return this.#child !== undefined;
  }

  get pid(): number {
    const pid = this.#child?.pid;
    if (pid === undefined) throw new Error(`member ${this.name} is not running`);
    return pid;
  }

  get argv(): string[] {
    return [
      ...this.command,
      ...Object.entries(this.flags).map(([flag, value]) => `--${flag}=${value}`),
    ];
  }

  /** The most recent log lines of all runs, with stdout and stderr combined. */
  get log(): readonly string[] {
    return this.#log;
  }

  /** Starts the process without waiting. Use `ready` to wait until it serves. */
  spawn(): void {
    if (this.#child !== undefined) throw new Error(`member ${this.name} is already running`);
    const [program = "", ...args] = this.argv;
    const child = spawn(program, args, {
      env: minimalEnv({ ...this.#engineVariable(), ...this.env }),
      cwd: this.#cwd,
      stdio: ["ignore", "pipe", "pipe"],
    });
    trackChild(child);
    this.#child = child;
    this.#exit = undefined;
    this.#runStart = this.#log.length;
    for (const output of [child.stdout, child.stderr]) {
      (output as Socket).unref();
      createInterface({ input: output }).on("line", (line) => this.#appendLog(line));
    }
    child.unref(); // A running member must not keep a finished test process alive.
    child.once("error", (error) => this.#appendLog(`cannot start: ${error.message}`));
    child.once("close", (code, signal) => {
      this.#child = undefined;
      this.#exit = { code: code ?? undefined, signal: signal ?? undefined };
    });
  }

  /** Set on every start, so that a directory that was created with another engine fails the test. */
  #engineVariable(): Record<string, string> {
    const engine = testEngine();
    const isCurrentBuild = this.command.includes(launcher("kvorum").at(-1)!);
    if (engine === undefined || !isCurrentBuild || "storage-engine" in this.flags) return {};
    return { ETCD_STORAGE_ENGINE: engine };
  }

  #appendLog(line: string): void {
    this.#log.push(line);
    if (this.#log.length <= LOG_LINES_MAX) return;
    const dropped = this.#log.length - LOG_LINES_MAX / 2;
    this.#log.splice(0, dropped);
    this.#runStart = Math.max(0, this.#runStart - dropped);
  }

  /** Reports whether a log line of the current run contains `text`. */
  hasLogged(text: string): boolean {
    return this.#log.slice(this.#runStart).some((line) => line.includes(text));
  }

  async waitForLog(text: string, timeoutMs = 30_000): Promise<void> {
    const seen = (): boolean => {
      if (this.hasLogged(text)) return true;
      if (!this.running) {
        // The cause comes first, because CI systems may truncate the message.
        throw new PermanentError(
          `${this.name} exited without logging "${text}": ${this.logTail(1)}\n${this.logTail()}`,
        );
      }
      return false;
    };
    await waitFor(seen, `"${text}" in the log of ${this.name}`, { timeoutMs, intervalMs: 20 });
  }

  ready(timeoutMs?: number): Promise<void> {
    return this.waitForLog(READY, timeoutMs);
  }

  async start(): Promise<void> {
    this.spawn();
    await this.ready();
  }

  /** Waits for the current or last run to exit, and resolves to its exit status. */
  exited(timeoutMs = 15_000): Promise<MemberExit> {
    return waitFor(() => this.#exit, `${this.name} to exit`, { timeoutMs, intervalMs: 10 });
  }

  #signal(signal: NodeJS.Signals): void {
    process.kill(this.pid, signal);
  }

  /** Sends SIGKILL and waits for the process to exit. */
  async kill(): Promise<void> {
    if (this.#child === undefined) throw new Error(`member ${this.name} is not running`);
    // Unlike `process.kill`, this tolerates a member that has just exited by itself.
    this.#child.kill("SIGKILL");
    await this.exited();
  }

  /** Sends SIGTERM and resolves to the exit status. */
  stop(): Promise<MemberExit> {
    this.#signal("SIGTERM");
    return this.exited();
  }

  pause(): void {
    stopProcess(this.pid);
  }

  resume(): void {
    this.#signal("SIGCONT");
  }

  /** Deletes all of the member's files, as if its disk were replaced. */
  wipe(): void {
    if (this.running) throw new Error(`member ${this.name} is running`);
    rmSync(this.dataDir, { recursive: true, force: true });
    const walDir = this.flags["wal-dir"];
    if (walDir !== undefined) rmSync(walDir, { recursive: true, force: true });
  }

  /** The last lines of the log, for a failure message. */
  logTail(lines = 40): string {
    return this.#log.slice(-lines).join("\n");
  }
}

export function dataDirOf(root: string, name: string): string {
  return join(root, `${name}.data`);
}
