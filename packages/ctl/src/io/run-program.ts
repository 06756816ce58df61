/** Runs a child process like etcdctl does: it inherits stdout and stderr, and has no stdin unless input is provided. */
import { type ChildProcess, spawn } from "node:child_process";
import { quote } from "@kvorum/proto/go";

/** Describes a child process failure, with Go's wording. */
export interface ProgramFailure {
  readonly message: string;
  /** The exit status: 1 if the process failed to start, 255 if it was killed by a signal. */
  readonly exitCode: number;
  readonly signal?: NodeJS.Signals;
}

const EXIT_NOT_STARTED = 1;
const EXIT_SIGNALED = 255;
const SIGNAL_NAMES: Readonly<Record<string, string>> = {
  SIGINT: "interrupt",
  SIGKILL: "killed",
  SIGTERM: "terminated",
};

export interface StartOptions {
  readonly env: NodeJS.ProcessEnv;
  /** Default: no stdin. */
  readonly input?: Uint8Array | undefined;
  /** Starts a new process group, which can be signaled as a whole. */
  readonly detached?: boolean;
  /** Redirects the child's stdout to stderr. */
  readonly printsToStderr?: boolean;
}

/** Resolves to undefined when the program exits with status 0. */
export function runProgram(
  program: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<ProgramFailure | undefined> {
  return waitForExit(program, startProgram(program, { env }));
}

export function startProgram(
  [program = "", ...args]: readonly string[],
  { env, input, detached = false, printsToStderr = false }: StartOptions,
): ChildProcess {
  const stdin = input === undefined ? "ignore" : "pipe";
  const stdout = printsToStderr ? process.stderr : "inherit";
  const child = spawn(program, args, { env, stdio: [stdin, stdout, "inherit"], detached });
  child.stdin?.on("error", () => undefined); // The child may exit without reading its input.
  child.stdin?.end(input);
  return child;
}

/** Resolves to the child's failure, or to undefined if it exits with status 0. */
export function waitForExit(
  [program = ""]: readonly string[],
  child: ChildProcess,
): Promise<ProgramFailure | undefined> {
  return new Promise((resolve) => {
    child.once("error", (error: NodeJS.ErrnoException) => {
      const missing = program.includes("/")
        ? "no such file or directory"
        : "executable file not found in $PATH";
      const reason = error.code === "ENOENT" ? missing : error.message;
      resolve({ message: `exec: ${quote(program)}: ${reason}`, exitCode: EXIT_NOT_STARTED });
    });
    child.once("close", (code, signal) => {
      if (code === 0) resolve(undefined);
      else if (signal === null) resolve({ message: `exit status ${code}`, exitCode: code ?? 1 });
      else
        resolve({
          message: `signal: ${SIGNAL_NAMES[signal] ?? signal}`,
          exitCode: EXIT_SIGNALED,
          signal,
        });
    });
  });
}
