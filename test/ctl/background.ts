import type { Ctl } from "../harness/ctl.ts";
import { start } from "../harness/run-command.ts";

/** A command that runs until it receives a signal. */
export interface Background {
  /** Returns the stdout so far. */
  readonly output: () => string;
  readonly errors: () => string;
  /** Resolves to the exit code, or null if a signal killed the process. */
  readonly ended: Promise<number | null>;
  /** Sends the signal (default SIGINT) and resolves like `exited`. */
  readonly interrupt: (signal?: NodeJS.Signals) => Promise<number | null>;
}

export function inBackground(ctl: Ctl, ...args: readonly string[]): Background {
  const [program = "", ...before] = ctl.command;
  const child = start(program, [...before, `--endpoints=${ctl.endpoints}`, ...args]);
  const texts = { output: "", errors: "" };
  child.stdout?.on("data", (chunk: Buffer) => (texts.output += chunk.toString()));
  child.stderr?.on("data", (chunk: Buffer) => (texts.errors += chunk.toString()));
  const ended = new Promise<number | null>((resolve) => child.once("exit", resolve));
  return {
    output: () => texts.output,
    errors: () => texts.errors,
    ended,
    interrupt: (signal = "SIGINT") => {
      child.kill(signal);
      return ended;
    },
  };
}
