import type { Readable } from "node:stream";
import type { CommandPath } from "./grammar/command-spec.ts";
import type { FlagValues } from "./grammar/flag-values.ts";
import type { Io } from "./io/io.ts";
import type { Report } from "./report.ts";
import type { ConnectionCache } from "./session/connection-cache.ts";
import type { Session } from "./session/session.ts";

/** One command of a shell. */
export interface ShellLine {
  readonly args: readonly string[];
  /** Lacks the variables with credentials if the command is for another cluster than the shell. */
  readonly env: NodeJS.ProcessEnv;
  readonly getStdin: () => Readable;
  /** Adds the shell's flags to the command's. */
  readonly inherit: (path: CommandPath, flags: FlagValues) => FlagValues;
  readonly cache: ConnectionCache;
  /** Aborting closes the command's connection, and keeps it from opening one. */
  readonly signal: AbortSignal | undefined;
}

export interface CommandContext {
  readonly path: CommandPath;
  readonly args: readonly string[];
  /** The number of `args` before `--`, or undefined if there is no `--`. */
  readonly dashIndex: number | undefined;
  /** The flags from the command line and the environment. `Session.flags` also includes those of the context. */
  readonly flags: FlagValues;
  readonly io: Io;
  /**
   * Opens the session (client and printer), or returns the one already open. Commands validate their
   * arguments first, so that an invalid argument is reported before a connection failure. `io` receives the
   * password prompt and the warnings instead.
   */
  readonly session: (io?: Io) => Promise<Session>;
  /** Prints a report in the selected output format, for commands that produce several. */
  readonly print: (report: Report) => Promise<void>;
  /**
   * Prints the causes that the client diagnosed for a non-fatal error. `run.ts` does the same for the error
   * that terminates a command. Resolves to true if a cause was printed.
   */
  readonly explain: (error: unknown) => Promise<boolean>;
  /** Runs another command of this program, and resolves to its exit status. */
  readonly runLine: (line: ShellLine) => Promise<number>;
}

/** `run.ts` prints the returned report. A command with several reports prints them itself, with `print`. */
export type Command = (context: CommandContext) => Promise<Report | undefined>;
