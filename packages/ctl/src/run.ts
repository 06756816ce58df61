/** Runs a command line: resolves the command, parses its flags, calls its handler and returns the exit code. */
import { DecodeError, EtcdError } from "@kvorum/proto";
import type { Command, CommandContext } from "./command.ts";
import { CtlError, SilentExit } from "./ctl-error.ts";
import { selectProgram } from "./etcd-programs.ts";
import { formatError } from "./format-error.ts";
import { ExitCode } from "./exit-codes.ts";
import {
  allFlags,
  leafCommand,
  COMPLETE_COMMAND,
  type CommandPath,
  type CommandSpec,
  HELP_FLAG,
  isExtensionCommand,
  fullCommandName,
} from "./grammar/command-spec.ts";
import { findCommand, unknownCommand } from "./grammar/find-command.ts";
import { type ScannedArguments, toFlagValues, scanCommand } from "./grammar/scan-arguments.ts";
import type { FlagValues } from "./grammar/flag-values.ts";
import { markLineBreaks } from "./io/escape.ts";
import { type EscapePolicy, escapingIo } from "./io/escaping-io.ts";
import type { Io } from "./io/io.ts";
import { Output } from "./printers/output.ts";
import type { Printer } from "./printers/printer.ts";
import type { Report } from "./report.ts";
import { choosePrinter } from "./session/choose-printer.ts";
import type { OpenSession } from "./session/session.ts";

/** An invalid command line. `usage` is printed below the message. */
class UsageError extends Error {
  readonly usage: string;

  constructor(message: string, usage: string) {
    super(message);
    this.usage = usage;
  }
}

/** One command invocation. It opens at most one session and closes it. */
class Invocation {
  readonly #io: Io;
  readonly #path: CommandPath;
  readonly #flags: FlagValues;
  readonly #policy: EscapePolicy;
  readonly #printedCauses = new Set<string>();
  #session: Promise<OpenSession> | undefined;
  #printer: Promise<Printer> | undefined;

  constructor(io: Io, path: CommandPath, flags: FlagValues, policy: EscapePolicy) {
    this.#io = io;
    this.#path = path;
    this.#flags = flags;
    this.#policy = policy;
  }

  async command(scanned: ScannedArguments): Promise<void> {
    const load = leafCommand(this.#path).load;
    if (load === undefined) return;
    const command = (await load()) as Command;
    const context: CommandContext = {
      path: this.#path,
      args: scanned.args,
      dashIndex: scanned.dashIndex,
      flags: this.#flags,
      io: this.#io,
      session: () => this.#open(),
      print: (report) => this.#print(report),
      explain: (error) => this.#explain(error),
    };
    try {
      const report = await command(context);
      if (report !== undefined) await this.#print(report);
      await this.#endOutput();
    } catch (error) {
      const isExplained = await this.#explain(error);
      // Scripts look for etcdctl's last line. On a terminal it is omitted, because the printed causes are
      // more specific.
      const omitsMessage = isExplained && this.#io.stderrIsTTY;
      throw omitsMessage ? new SilentExit(describeError(error).code) : error;
    } finally {
      await this.#close();
    }
  }

  async #explain(error: unknown): Promise<boolean> {
    const hasCause = error instanceof Error && error.cause !== undefined;
    if (!hasCause && !(error instanceof EtcdError)) return false;
    const { printCauses } = await import("./session/causes.ts");
    return printCauses(this.#io, error, this.#printedCauses);
  }

  #open(): Promise<OpenSession> {
    // The client is imported lazily, because offline commands do not need it.
    this.#session ??= import("./session/session.ts").then(({ openSession }) =>
      openSession(this.#path, this.#flags, this.#io),
    );
    return this.#session;
  }

  async #close(): Promise<void> {
    try {
      (await this.#session)?.close();
    } catch {
      // The session never opened, and the command already received that error.
    }
  }

  #openPrinter(): Promise<Printer> {
    this.#printer ??=
      this.#session === undefined
        ? choosePrinter(this.#path, this.#flags)
        : this.#session.then(({ printer }) => printer);
    return this.#printer;
  }

  async #print(report: Report): Promise<void> {
    const printer = await this.#openPrinter();
    // Listings are always Kvorum's own output, even when an etcdctl command prints one for a Kvorum flag.
    const isExtension = this.#policy.escapesInPipes || report.kind === "listing";
    await this.#write((output) => printer.print(report, output), isExtension);
  }

  async #endOutput(): Promise<void> {
    const printer = await this.#printer;
    if (printer?.end !== undefined) await this.#write((output) => printer.end?.(output), true);
  }

  async #write(print: (output: Output) => void, isExtension: boolean): Promise<void> {
    const { columns } = this.#io;
    const style = await this.#io.loadStyle("stdout");
    const output = new Output(style, columns, isExtension || columns !== undefined);
    print(output);
    const text = output.stdout;
    if (text.length > 0) this.#io.out(text);
    for (const line of output.errorLines) this.#io.err(line);
    await this.#io.flush();
  }
}

async function createUsageError(message: string, path: CommandPath): Promise<UsageError> {
  const { formatUsage } = await import("./grammar/help-text.ts");
  return new UsageError(message, `${formatUsage(path)}\n`);
}

async function showHelp(io: Io, path: CommandPath): Promise<void> {
  const { formatHelp } = await import("./grammar/help-text.ts");
  const { getExamples } = await import("./commands/examples.ts");
  const { strong } = await io.loadStyle("stdout");
  io.out(markLineBreaks(formatHelp(path, strong, getExamples(path))));
}

async function dispatch(root: CommandSpec, io: Io, policy: EscapePolicy): Promise<void> {
  if (io.args[0] === COMPLETE_COMMAND) {
    return (await import("./completion/print-completions.ts")).printCompletions(root, io);
  }
  const { path, args, error } = findCommand(root, io.args);
  policy.escapesInPipes = isExtensionCommand(path);
  const usageHint = `Run '${fullCommandName(path)} --help' for usage.\n`;
  if (error !== undefined) throw new UsageError(markLineBreaks(error), usageHint);
  const flags = allFlags(path);
  const scanned = scanCommand(path, args);
  if (scanned.error !== undefined) throw await createUsageError(scanned.error, path);
  const command = leafCommand(path);
  const isHelp = scanned.given.findLast(({ flag }) => flag.name === HELP_FLAG)?.value === true;
  const [subcommand] = scanned.args;
  // etcdctl's own groups print their help and exit 0 for an unknown subcommand, and must keep doing so.
  if (
    !isHelp &&
    command.load === undefined &&
    subcommand !== undefined &&
    isExtensionCommand(path)
  ) {
    throw new UsageError(markLineBreaks(unknownCommand(path, subcommand)), usageHint);
  }
  if (isHelp || command.load === undefined) return showHelp(io, path);
  const argumentError = command.argumentRule?.(scanned.args, fullCommandName(path));
  if (argumentError !== undefined) throw await createUsageError(argumentError, path);
  policy.escapesInPipes ||= scanned.given.some(({ flag }) => flag.name === "output");
  return new Invocation(io, path, toFlagValues(flags, scanned), policy).command(scanned);
}

function describeError(error: unknown): { message: string; code: number; usage: string } {
  if (error instanceof CtlError) return { message: error.message, code: error.exitCode, usage: "" };
  if (error instanceof UsageError) {
    return { message: error.message, code: ExitCode.error, usage: error.usage };
  }
  if (error instanceof EtcdError || error instanceof DecodeError) {
    return { message: formatError(error), code: ExitCode.error, usage: "" };
  }
  const isBug = error instanceof TypeError || error instanceof RangeError;
  const stack = isBug && markLineBreaks(error.stack ?? "");
  const text = error instanceof Error ? stack || error.message : String(error);
  return { message: text, code: ExitCode.error, usage: "" };
}

/** Runs one command line; resolves to its exit code and never rejects. */
export async function run(rawIo: Io, programName = "kvorumctl"): Promise<number> {
  const policy: EscapePolicy = { escapesInPipes: false };
  const io = escapingIo(rawIo, policy);
  try {
    await dispatch(selectProgram(programName), io, policy);
    return ExitCode.success;
  } catch (error) {
    if (error instanceof SilentExit) return error.exitCode;
    const { message, code, usage } = describeError(error);
    const { bad } = await io.loadStyle("stderr");
    const hint = io.stderrIsTTY && (await import("./session/hints.ts")).hintFor(error);
    io.err(`${bad("Error:")} ${message}${hint ? `; ${hint}` : ""}\n`);
    if (usage !== "") io.err(markLineBreaks(usage));
    return code;
  }
}
