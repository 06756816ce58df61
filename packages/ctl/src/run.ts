/** Runs a command line: resolves the command, parses its flags, calls its handler and returns the exit code. */
import { DecodeError, EtcdError, hideUrlPasswords } from "@kvorum/proto";
import { getScope } from "./advice/invocation-scope.ts";
import type { Command, CommandContext, ShellLine } from "./command.ts";
import { addsToCause, CtlError, SilentExit } from "./ctl-error.ts";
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
import { applyVariables } from "./grammar/environment.ts";
import { expandPaths } from "./grammar/expand-paths.ts";
import { countExtraArguments } from "./grammar/extra-arguments.ts";
import { guessFlags } from "./grammar/guesses.ts";
import { suggest } from "./grammar/suggest.ts";
import { findCommand, unknownCommand } from "./grammar/find-command.ts";
import { type ScannedArguments, toFlagValues, scanCommand } from "./grammar/scan-arguments.ts";
import type { FlagValues } from "./grammar/flag-values.ts";
import { markLineBreaks } from "./io/escape.ts";
import { type EscapePolicy, escapingIo } from "./io/escaping-io.ts";
import { deriveIo, type Io } from "./io/io.ts";
import { Output } from "./printers/output.ts";
import type { Printer } from "./printers/printer.ts";
import type { Report } from "./report.ts";
import { choosePrinter, loadPrinter } from "./session/choose-printer.ts";
import type { OpenSession } from "./session/session.ts";

/** An invalid command line. `usage` is printed below the message. */
class UsageError extends Error {
  readonly usage: string;

  constructor(message: string, usage: string) {
    super(message);
    this.usage = usage;
  }
}

/** etcdctl prints these reports as rows without a header. */
const TABULAR_REPORTS: readonly Report["kind"][] = [
  "memberList",
  "endpointStatus",
  "endpointHashKv",
  "hashKv",
];

/** These commands print the URLs of members, and no values, except for a restore with `--prefix`. */
const PRINTS_URLS =
  /^\S+ (?:member|cluster|endpoint|status|doctor|migrate|cert|(?:snapshot|backup) (?:restore|status))\b/;

interface Run {
  readonly io: Io;
  readonly policy: EscapePolicy;
  /** Undefined outside a shell. */
  readonly line: ShellLine | undefined;
  readonly runLine: CommandContext["runLine"];
}

/** One command invocation. It opens at most one session and closes it. */
class Invocation {
  readonly #io: Io;
  readonly #path: CommandPath;
  readonly #flags: FlagValues;
  readonly #run: Run;
  readonly #printedCauses = new Set<string>();
  #session: Promise<OpenSession> | undefined;
  #printer: Promise<Printer> | undefined;
  #extraArguments = 0;
  #isCanceled = false;

  constructor(run: Run, path: CommandPath, flags: FlagValues) {
    const { io } = run;
    this.#io = deriveIo(io, {
      assumesYes: flags.has("yes") && flags.bool("yes"),
      // A canceled command would only report that its connection was closed.
      out: (data) => (this.#isCanceled ? undefined : io.out(data)),
      err: (text) => (this.#isCanceled ? undefined : io.err(text)),
    });
    this.#path = path;
    this.#flags = flags;
    this.#run = run;
    run.line?.signal?.addEventListener("abort", () => {
      this.#isCanceled = this.#session !== undefined;
      void this.#end("close");
    });
  }

  async command(scanned: ScannedArguments): Promise<void> {
    const load = leafCommand(this.#path).load;
    if (load === undefined) return;
    const command = (await load()) as Command;
    if (this.#path[0].isDropIn !== true) {
      this.#extraArguments = countExtraArguments(leafCommand(this.#path), scanned);
    }
    const context: CommandContext = {
      path: this.#path,
      args: scanned.args,
      dashIndex: scanned.dashIndex,
      flags: this.#flags,
      io: this.#io,
      session: (io) => this.#open(io),
      runLine: this.#run.runLine,
      print: (report) => this.#print(report),
      explain: (error) => this.#explain(error),
    };
    try {
      const report = await command(context);
      if (report !== undefined) await this.#print(report);
      await this.#endOutput();
      this.#warnAboutArguments();
      await this.#end("release");
    } catch (error) {
      this.#throwIfCanceled();
      const isExplained = await this.#explain(error);
      // Scripts look for etcdctl's last line. On a terminal it is omitted, because the printed causes are
      // more specific.
      const omitsMessage = isExplained && this.#io.stderrIsTTY && !addsToCause(error);
      throw omitsMessage ? new SilentExit(describeError(error).code) : error;
    } finally {
      await this.#end("close");
      if (!this.#isCanceled) await getScope().pendingWarnings;
    }
  }

  async #explain(error: unknown): Promise<boolean> {
    const hasCause = error instanceof Error && error.cause !== undefined;
    if (!hasCause && !(error instanceof EtcdError)) return false;
    const { printCauses } = await import("./session/causes.ts");
    return printCauses(this.#io, error, this.#printedCauses);
  }

  #throwIfCanceled(): void {
    if (this.#run.line?.signal?.aborted === true) throw new SilentExit(ExitCode.interrupted);
  }

  /** Runs once the command has accepted its arguments. The warning omits them, because they may be part of a secret. */
  #warnAboutArguments(): void {
    const count = this.#extraArguments;
    if (count === 0) return;
    this.#extraArguments = 0;
    this.#io.err(
      `Warning: the last ${count === 1 ? "argument is" : `${count} arguments are`} ignored; ` +
        `quote text that has spaces, or see '${fullCommandName(this.#path)} --help'\n`,
    );
  }

  async #open(io: Io | undefined): Promise<OpenSession> {
    this.#throwIfCanceled();
    this.#warnAboutArguments();
    const sharing = { cache: this.#run.line?.cache, isShared: io === undefined };
    // The client is imported lazily, because offline commands do not need it.
    this.#session ??= import("./session/session.ts").then(({ openSession }) =>
      openSession(this.#path, this.#flags, io ?? this.#io, sharing),
    );
    const session = await this.#session;
    this.#throwIfCanceled();
    return session;
  }

  async #end(how: "close" | "release"): Promise<void> {
    try {
      (await this.#session)?.[how]();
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

  async #needsHeader({ kind }: Report): Promise<boolean> {
    if (this.#io.columns === undefined || this.#path[0].isDropIn === true) return false;
    const flags = (await this.#session)?.flags ?? this.#flags;
    return (
      TABULAR_REPORTS.includes(kind) && !flags.changed("write-out") && !flags.changed("output")
    );
  }

  async #print(report: Report): Promise<void> {
    const printer = await ((await this.#needsHeader(report))
      ? loadPrinter("table")
      : this.#openPrinter());
    // Listings are always Kvorum's own output, even when an etcdctl command prints one for a Kvorum flag.
    const isExtension = this.#run.policy.escapesInPipes || report.kind === "listing";
    await this.#write((output) => printer.print(report, output), { isExtension });
  }

  async #endOutput(): Promise<void> {
    const printer = await this.#printer;
    if (printer?.end !== undefined)
      await this.#write((output) => printer.end?.(output), { isExtension: true });
  }

  async #write(
    print: (output: Output) => void,
    { isExtension }: { isExtension: boolean },
  ): Promise<void> {
    const { columns } = this.#io;
    const style = await this.#io.loadStyle("stdout");
    const { hidesPasswords } = this.#run.policy;
    const output = new Output(style, columns, isExtension || columns !== undefined, hidesPasswords);
    print(output);
    const text = output.stdout;
    if (text.length > 0) this.#io.out(text);
    for (const line of output.errorLines) this.#io.err(line);
    await this.#io.flush();
  }
}

const usageHint = (path: CommandPath): string =>
  `Run '${fullCommandName(path)} --help' for usage.\n`;

function suggestFlags(message: string, path: CommandPath): string {
  if (path.length === 1 && / in -v$/i.test(message)) return "Did you mean --version?\n";
  const typed = /^unknown (?:flag: --|shorthand flag: .* in -)([^=]+)/.exec(message)?.[1] ?? "";
  const known = allFlags(path).map(({ name }) => name);
  const guessed = guessFlags(typed, known);
  const names = guessed.length > 0 || typed.length < 2 ? guessed : suggest(typed, known);
  if (names.length > 0) return `Did you mean --${names.join(" or --")}?\n`;
  // In a command that runs a program, `--` starts that program.
  const { use } = leafCommand(path);
  const mayBeData = /<key>|<value>/.test(use) && !use.includes("--]");
  return mayBeData && /^(?:unknown shorthand|bad) flag/.test(message)
    ? "If it is a key or a value, write -- before it, and all flags before that.\n"
    : "";
}

async function createUsageError(message: string, path: CommandPath): Promise<UsageError> {
  // The whole usage text, which etcdctl prints, would scroll the message off the screen.
  if (path[0].isDropIn !== true) {
    return new UsageError(message, suggestFlags(message, path) + usageHint(path));
  }
  const { formatUsage } = await import("./grammar/help-text.ts");
  return new UsageError(message, `${formatUsage(path)}\n`);
}

async function showHelp(io: Io, path: CommandPath): Promise<void> {
  const { formatHelp } = await import("./grammar/help-text.ts");
  const { getExamples } = await import("./commands/examples.ts");
  const { strong } = await io.loadStyle("stdout");
  io.out(markLineBreaks(formatHelp(path, strong, getExamples(path))));
}

function resolveFlags({ io, line }: Run, path: CommandPath, scanned: ScannedArguments): FlagValues {
  const given = toFlagValues(allFlags(path), scanned);
  // etcdutl reads no variables. Its commands also ignore etcdctl's format under other names, so only a session applies that.
  if (path[0].name === "etcdutl") return given;
  const env = { ...io.env, ETCDCTL_WRITE_OUT: undefined };
  return applyVariables(path, line?.inherit(path, given) ?? given, env);
}

async function dispatch(root: CommandSpec, run: Run, words: readonly string[]): Promise<void> {
  const { io, policy } = run;
  if (words[0] === COMPLETE_COMMAND) {
    return (await import("./completion/print-completions.ts")).printCompletions(root, io);
  }
  const { path, args, error } = findCommand(root, words);
  policy.escapesInPipes = isExtensionCommand(path);
  policy.hidesPasswords = PRINTS_URLS.test(fullCommandName(path));
  const scanned = scanCommand(path, args);
  const command = leafCommand(path);
  const isSet = (name: string): boolean =>
    scanned.given.findLast(({ flag }) => flag.name === name)?.value === true;
  const [subcommand] = command.load === undefined ? scanned.args : [];
  const isStrict = root.isDropIn !== true || isExtensionCommand(path);
  // An unknown flag swallows the command that follows it, so the flag is the real error.
  if (error !== undefined && (!isStrict || subcommand !== undefined)) {
    throw new UsageError(markLineBreaks(error), usageHint(path));
  }
  // etcdctl's own groups print their help and exit 0 for an unknown subcommand.
  if (isStrict && subcommand !== undefined && !isSet(HELP_FLAG)) {
    throw new UsageError(markLineBreaks(unknownCommand(path, subcommand)), usageHint(path));
  }
  if (scanned.error !== undefined) throw await createUsageError(scanned.error, path);
  if (command === root && isSet("version")) {
    return dispatch(root, run, [
      "version",
      ...args.filter((word) => !word.startsWith("--version")),
    ]);
  }
  if (isSet(HELP_FLAG) || command.load === undefined) return showHelp(io, path);
  const argumentError = command.argumentRule?.(scanned.args, fullCommandName(path));
  if (argumentError !== undefined) throw await createUsageError(argumentError, path);
  const given = { args: scanned.args, flags: resolveFlags(run, path, scanned) };
  const { flags, args: expanded } = expandPaths(path, given, io.env);
  policy.escapesInPipes ||= flags.changed("output");
  policy.hidesPasswords &&= !flags.changed("prefix");
  Object.assign(getScope(), { flags, env: io.env, context: undefined });
  return new Invocation(run, path, flags).command({ ...scanned, args: expanded });
}

function describeError(error: unknown): { message: string; code: number; usage: string } {
  if (error instanceof SuppressedError) return describeError(error.error);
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
export async function run(rawIo: Io, programName = "kvorumctl", line?: ShellLine): Promise<number> {
  // A shell runs its commands inside its own invocation.
  const outerScope = { flags: undefined, env: undefined, context: undefined, ...getScope() };
  const policy: EscapePolicy = { escapesInPipes: false };
  const io = escapingIo(rawIo, policy);
  const runLine = (next: ShellLine): Promise<number> =>
    run(deriveIo(rawIo, { args: next.args, env: next.env }, next.getStdin), programName, next);
  const program = selectProgram(programName);
  try {
    await dispatch(program, { io, policy, line, runLine }, io.args);
    return ExitCode.success;
  } catch (error) {
    if (error instanceof SilentExit) return error.exitCode;
    const { message, code, usage } = describeError(error);
    const { bad } = await io.loadStyle("stderr");
    const { hintFor, hintForInput } = await import("./session/hints.ts");
    const hint = io.stderrIsTTY && hintFor(error);
    const { withMemberAdvice } = await import("./advice/member-advice.ts");
    const text = hideUrlPasswords(withMemberAdvice(message, error));
    io.err(`${bad("Error:")} ${text}${hint ? `; ${hint}` : ""}\n`);
    // Under the names of etcd's programs, scripts get exactly their output.
    const inputHint = (program.isDropIn !== true || io.stderrIsTTY) && hintForInput(error);
    if (inputHint) io.err(`Hint: ${inputHint}\n`);
    if (usage !== "") io.err(markLineBreaks(usage));
    return code;
  } finally {
    Object.assign(getScope(), outerScope);
  }
}
