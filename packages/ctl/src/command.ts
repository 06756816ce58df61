import type { CommandPath } from "./grammar/command-spec.ts";
import type { FlagValues } from "./grammar/flag-values.ts";
import type { Io } from "./io/io.ts";
import type { Report } from "./report.ts";
import type { Session } from "./session/session.ts";

export interface CommandContext {
  readonly path: CommandPath;
  readonly args: readonly string[];
  /** The number of `args` before `--`, or undefined if there is no `--`. */
  readonly dashIndex: number | undefined;
  /** The flags on the command line. `Session.flags` also includes those set by ETCDCTL_* variables. */
  readonly flags: FlagValues;
  readonly io: Io;
  /**
   * Opens the session (client and printer), or returns the one already open. Commands validate their
   * arguments first, so that an invalid argument is reported before a connection failure.
   */
  readonly session: () => Promise<Session>;
  /** Prints a report in the selected output format, for commands that produce several. */
  readonly print: (report: Report) => Promise<void>;
  /**
   * Prints the causes that the client diagnosed for a non-fatal error. `run.ts` does the same for the error
   * that terminates a command. Resolves to true if a cause was printed.
   */
  readonly explain: (error: unknown) => Promise<boolean>;
}

/** `run.ts` prints the returned report. A command with several reports prints them itself, with `print`. */
export type Command = (context: CommandContext) => Promise<Report | undefined>;
