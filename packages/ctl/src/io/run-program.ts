/** Runs a child process like etcdctl does: it inherits stdout and stderr, and has no stdin unless input is provided. */
import { spawn } from "node:child_process";
import { EventEmitter } from "node:events";
import { quote } from "@kvorum/proto/go";
import { ExitCode } from "../exit-codes.ts";
import { findInheritedDescriptors, isStdinReserved } from "./inherited-input.ts";
import { type Child, startNativeProcess, type StartOptions } from "./native-process.ts";

/** Describes a child process failure, with Go's wording. */
export interface ProgramFailure {
  readonly message: string;
  /** The exit status: 1 if the process failed to start, 255 if it was killed by a signal. */
  readonly exitCode: number;
  readonly signal?: NodeJS.Signals;
  /** The reason why the process failed to start, such as "E2BIG". */
  readonly startError?: string | undefined;
}

/** The outcome of a program that was told to terminate, and has exited with 0 although it may not have finished. */
export const INTERRUPTED: ProgramFailure = {
  message: "interrupted before the program finished",
  exitCode: ExitCode.interrupted,
};

const EXIT_NOT_STARTED = 1;
const EXIT_SIGNALED = 255;
const SIGNAL_NAMES: Readonly<Record<string, string>> = {
  SIGABRT: "aborted",
  SIGHUP: "hangup",
  SIGINT: "interrupt",
  SIGKILL: "killed",
  SIGPIPE: "broken pipe",
  SIGQUIT: "quit",
  SIGSEGV: "segmentation fault",
  SIGTERM: "terminated",
};
const START_ERRORS: Readonly<Record<string, string>> = {
  E2BIG: "argument list too long",
  EACCES: "permission denied",
  EINVAL: "invalid argument",
  ENOENT: "no such file or directory",
};

/** Resolves to undefined when the program exits with status 0. */
export function runProgram(
  program: readonly string[],
  options: StartOptions,
): Promise<ProgramFailure | undefined> {
  return waitForExit(program, startProgram(program, options));
}

export function startProgram(program: readonly string[], given: StartOptions): Child {
  const options =
    given.input === "inherit" && isStdinReserved() ? { ...given, input: undefined } : given;
  try {
    return startNativeProcess(program, options) ?? startWithNode(program, options);
  } catch (error) {
    const child = Object.assign(new EventEmitter(), { kill: () => false });
    process.nextTick(() => child.emit("error", error));
    return child;
  }
}

function startWithNode(
  [program = "", ...args]: readonly string[],
  { env, input, detached = false, printsToStderr = false }: StartOptions,
): Child {
  const hasBytes = input !== undefined && input !== "inherit";
  const inherited = findInheritedDescriptors();
  const others = Array.from({ length: (inherited.at(-1) ?? 2) - 2 }, (_, index) =>
    inherited.includes(index + 3) ? index + 3 : ("ignore" as const),
  );
  const child = spawn(program, args, {
    env,
    stdio: [hasBytes ? "pipe" : (input ?? "ignore"), printsToStderr ? 2 : 1, 2, ...others],
    detached,
  });
  child.stdin?.on("error", () => undefined); // The child may exit without reading its input.
  if (hasBytes) child.stdin?.end(input);
  return child;
}

/** Resolves to the child's failure, or to undefined if it exits with status 0. */
export function waitForExit(
  [program = ""]: readonly string[],
  child: Child,
): Promise<ProgramFailure | undefined> {
  return new Promise((resolve) => {
    child.once("error", ({ code, message }: NodeJS.ErrnoException) => {
      const reason =
        code === "ENOENT" && !program.includes("/")
          ? "executable file not found in $PATH"
          : (START_ERRORS[code ?? ""] ?? message);
      resolve({
        message: `exec: ${quote(program)}: ${reason}`,
        exitCode: EXIT_NOT_STARTED,
        startError: code,
      });
    });
    child.once("close", (code: number | null, signal: NodeJS.Signals | null) => {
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
