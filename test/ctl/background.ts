import type { Ctl } from "../harness/ctl.ts";
import { startCommand } from "../harness/run-command.ts";

/** A command that runs until it receives a signal. */
export interface BackgroundCommand {
  /** Returns the stdout so far. */
  readonly output: () => string;
  readonly errors: () => string;
  /** Resolves to the exit code, or null if a signal killed the process. */
  readonly exited: Promise<number | null>;
  /** Sends the signal (default SIGINT) and resolves like `exited`. */
  readonly interrupt: (signal?: NodeJS.Signals) => Promise<number | null>;
}

export function runInBackground(ctl: Ctl, ...args: readonly string[]): BackgroundCommand {
  const [program = "", ...baseArgs] = ctl.command;
  const child = startCommand(program, [...baseArgs, `--endpoints=${ctl.endpoints}`, ...args]);
  const captured = { output: "", errors: "" };
  child.stdout?.on("data", (chunk: Buffer) => (captured.output += chunk.toString()));
  child.stderr?.on("data", (chunk: Buffer) => (captured.errors += chunk.toString()));
  const exited = new Promise<number | null>((resolve) => child.once("exit", resolve));
  return {
    output: () => captured.output,
    errors: () => captured.errors,
    exited,
    interrupt: (signal = "SIGINT") => {
      child.kill(signal);
      return exited;
    },
  };
}
