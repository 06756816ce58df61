import { type ChildProcess, spawn } from "node:child_process";
import { trackChild } from "./cleanup.ts";

export interface RunOptions {
  /**
   * The complete environment of the command. Default: `bareEnvironment()`, where HOME, LANG and TERM are missing.
   */
  readonly env?: NodeJS.ProcessEnv;
  readonly cwd?: string;
  /** Written to the standard input, which is then closed. */
  readonly input?: string | Uint8Array;
  readonly timeoutMs?: number;
  /** Runs the command on a pseudo-terminal. Both outputs then arrive as `stdout`. */
  readonly pty?: boolean;
}

export interface RunResult {
  readonly stdout: string;
  readonly stderr: string;
  /** undefined when a signal ended the command. */
  readonly code: number | undefined;
  readonly signal: NodeJS.Signals | undefined;
}

const quote = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;

/** An environment for commands that must not depend on the user's settings. Deprecation warnings are fatal. */
export function bareEnvironment(more: NodeJS.ProcessEnv = {}): NodeJS.ProcessEnv {
  return { PATH: process.env["PATH"], NODE_OPTIONS: "--throw-deprecation", ...more };
}

/** Starts a command without waiting for its end. It is killed when this process ends. */
export function start(
  file: string,
  args: readonly string[],
  options: RunOptions = {},
): ChildProcess {
  const [program, argv] = options.pty
    ? ["script", ["-qefc", [file, ...args].map(quote).join(" "), "/dev/null"]]
    : [file, [...args]];
  const child = spawn(program, argv, {
    env: options.env ?? bareEnvironment(),
    ...(options.cwd === undefined ? {} : { cwd: options.cwd }),
    stdio: ["pipe", "pipe", "pipe"],
  });
  trackChild(child);
  return child;
}

/**
 * Runs a command to its end. A non-zero exit status is a normal result. A command that cannot start, or
 * that hangs, causes an error.
 */
export function runCommand(
  file: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<RunResult> {
  const timeoutMs = options.timeoutMs ?? 30_000;
  return new Promise((resolve, reject) => {
    const child = start(file, args, options);
    const stdout: Buffer[] = [];
    const stderr: Buffer[] = [];
    const timer = setTimeout(() => {
      child.kill("SIGKILL");
      const shown = Buffer.concat([...stdout, ...stderr]).toString();
      reject(
        new Error(`${file} ${args.join(" ")}: no end after ${timeoutMs} ms; it said:\n${shown}`),
      );
    }, timeoutMs);
    child.stdout?.on("data", (chunk: Buffer) => stdout.push(chunk));
    child.stderr?.on("data", (chunk: Buffer) => stderr.push(chunk));
    child.stdin?.on("error", () => undefined); // A command may end without reading its input.
    child.stdin?.end(options.input);
    child.once("error", (error) => {
      clearTimeout(timer);
      reject(error);
    });
    child.once("close", (code, signal) => {
      clearTimeout(timer);
      resolve({
        stdout: Buffer.concat(stdout).toString(),
        stderr: Buffer.concat(stderr).toString(),
        code: code ?? undefined,
        signal: signal ?? undefined,
      });
    });
  });
}
