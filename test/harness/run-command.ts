import { type ChildProcess, spawn } from "node:child_process";
import { trackChild } from "./cleanup.ts";

export interface RunOptions {
  /** The command's complete environment. Defaults to `minimalEnv()`, which omits HOME, LANG and TERM. */
  readonly env?: NodeJS.ProcessEnv;
  readonly cwd?: string;
  /** Written to stdin, which is then closed. */
  readonly input?: string | Uint8Array;
  readonly timeoutMs?: number;
  /** Runs the command on a pseudo-terminal. Its stderr is then merged into `stdout`. */
  readonly pty?: boolean;
}

export interface RunResult {
  readonly stdout: string;
  readonly stderr: string;
  /** Undefined if a signal killed the command. */
  readonly code: number | undefined;
  readonly signal: NodeJS.Signals | undefined;
}

const quote = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;

/** An environment for commands that must not depend on the user's settings. Deprecation warnings are fatal. */
export function minimalEnv(extra: NodeJS.ProcessEnv = {}): NodeJS.ProcessEnv {
  const options = `--throw-deprecation ${process.env["KVORUM_TEST_NODE_OPTIONS"] ?? ""}`.trim();
  return { PATH: process.env["PATH"], NODE_OPTIONS: options, ...extra };
}

/** Starts a command without waiting for it. It is killed when this process exits. */
export function startCommand(
  file: string,
  args: readonly string[],
  options: RunOptions = {},
): ChildProcess {
  const [program, argv] = options.pty
    ? ["script", ["-qefc", [file, ...args].map(quote).join(" "), "/dev/null"]]
    : [file, [...args]];
  const child = spawn(program, argv, {
    env: options.env ?? minimalEnv(),
    ...(options.cwd === undefined ? {} : { cwd: options.cwd }),
    stdio: ["pipe", "pipe", "pipe"],
  });
  trackChild(child);
  return child;
}

/**
 * Runs a command to completion. A nonzero exit code is a normal result. Rejects if the command cannot start
 * or times out.
 */
export function runCommand(
  file: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<RunResult> {
  const timeoutMs = options.timeoutMs ?? 30_000;
  return new Promise((resolve, reject) => {
    const child = startCommand(file, args, options);
    const stdout: Buffer[] = [];
    const stderr: Buffer[] = [];
    const timer = setTimeout(() => {
      child.kill("SIGKILL");
      const output = Buffer.concat([...stdout, ...stderr]).toString();
      reject(
        new Error(`${file} ${args.join(" ")}: timed out after ${timeoutMs} ms; output:\n${output}`),
      );
    }, timeoutMs);
    child.stdout?.on("data", (chunk: Buffer) => stdout.push(chunk));
    child.stderr?.on("data", (chunk: Buffer) => stderr.push(chunk));
    child.stdin?.on("error", () => undefined); // A command may exit without reading its input.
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
