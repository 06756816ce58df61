/** Holds the flags and the connections that the commands of a shell share, and runs one command. */
import { Readable } from "node:stream";
import { toBytes } from "@kvorum/proto/go";
import type { CommandContext } from "../../command.ts";
import { chooseContexts, ENDPOINT_FLAGS, isOverridden } from "../../contexts/choose-context.ts";
import { CREDENTIAL_FLAGS, withoutCredentialVariables } from "../../contexts/credentials.ts";
import { badArguments, invalidInput } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import {
  allFlags,
  type CommandPath,
  type FlagValue,
  HELP_FLAG,
} from "../../grammar/command-spec.ts";
import { unsetFlags } from "../../grammar/environment.ts";
import { findCommand } from "../../grammar/find-command.ts";
import type { FlagValues } from "../../grammar/flag-values.ts";
import { CONTEXT_FLAGS } from "../../grammar/global-flags.ts";
import { scanArguments, scanCommand, toFlagValues } from "../../grammar/scan-arguments.ts";
import { ConnectionCache } from "../../session/connection-cache.ts";
import type { LineSource } from "./line-source.ts";
import { parseLine } from "./parse-line.ts";
import { ShellCredentials } from "./shell-credentials.ts";

const ASSIGNMENT = /^((?:KVORUMCTL|ETCDCTL)_\w+)=(.*)$/s;
const TXN_BLOCKS = ["compares", "success", "failure"];
/** These flags are meant for one cluster. */
const CLUSTER_FLAGS = [...CONTEXT_FLAGS.map(({ name }) => name), "allow-changes"];

export interface CommandInput {
  readonly source: LineSource;
  /** Opens the command's stdin. It is called only if the command reads it. */
  readonly openStdin: () => Readable;
  readonly signal?: AbortSignal;
}

export class ShellState {
  readonly cache: ConnectionCache = new ConnectionCache();
  readonly #context: CommandContext;
  readonly #inherited: Map<string, FlagValue>;
  readonly #endpoints: string;
  readonly #initialContext: string;
  readonly #credentials: ShellCredentials;
  readonly #envWithoutCredentials: NodeJS.ProcessEnv;

  /** Pins the context, so that `context use` in another terminal cannot redirect the next command. */
  constructor(context: CommandContext) {
    const { flags, io } = context;
    this.#context = context;
    this.#inherited = flags.given();
    this.#endpoints = flags.string("discovery-srv") || flags.strings("endpoints").join();
    const { applied } = chooseContexts(flags, io.env);
    this.#initialContext = applied?.name ?? "";
    this.#credentials = new ShellCredentials(context, applied);
    this.#envWithoutCredentials = withoutCredentialVariables(io.env);
    this.#pin(this.#initialContext);
  }

  /** The context, or the endpoints if there is none. */
  get target(): string {
    return this.#pinned || this.#endpoints;
  }

  get #pinned(): string {
    return String(this.#inherited.get("context") ?? "");
  }

  /** Adds the shell's flags to those of a line that is being completed. Throws if it may be meant for another cluster. */
  readonly inherit = (path: CommandPath, flags: FlagValues): FlagValues => {
    if (this.#credentials.isSafe(flags, this.#pinned))
      return this.#addFlags(path, flags, { hasCredentials: true });
    throw badArguments("the shell's credentials do not apply to this line");
  };

  /** A line for another context gets none of the shell's connection flags. */
  #addFlags(path: CommandPath, flags: FlagValues, { hasCredentials = false } = {}): FlagValues {
    const isOtherContext =
      flags.changed("context") && flags.string("context") !== (this.#pinned || undefined);
    const values = new Map<string, FlagValue>();
    for (const { name } of unsetFlags(path, flags)) {
      const value = this.#inherited.get(name);
      if (value === undefined || isOverridden(flags, name)) continue;
      if (isOtherContext && CLUSTER_FLAGS.includes(name)) continue;
      if (!hasCredentials && CREDENTIAL_FLAGS.includes(name)) continue;
      values.set(name, value);
    }
    return flags.with(values);
  }

  /** Also accepts a line that starts with the program's name, as in the manual, or with variables, as suggested commands do. */
  parse(line: string): string[] {
    const words = parseLine(line);
    while (ASSIGNMENT.test(words[0] ?? "")) {
      const [, name = "", value] = ASSIGNMENT.exec(words.shift()!)!;
      if (this.#context.io.env[name] === value) continue;
      throw badArguments(`a line cannot change ${name}; run this command outside the shell`);
    }
    if (words[0] === "help" && isExit(words.slice(1))) return ["help", "shell"];
    return words[0] === this.#context.path[0].name ? words.slice(1) : words;
  }

  /** Resolves to the exit status. Rejects with CtlError if the command was not started. */
  async run(
    words: readonly string[],
    { source, openStdin, signal }: CommandInput,
  ): Promise<number> {
    const { path, args } = findCommand(this.#context.path[0], words);
    const name = path
      .slice(1)
      .map((command) => command.name)
      .join(" ");
    const scan = () => scanArguments(allFlags(path), args, { isExtensionCommand: true });
    const runs = (command: string): boolean =>
      name === command && !scan().given.some(({ flag }) => flag.name === HELP_FLAG);
    if (runs("shell")) throw badArguments("this is already a shell; leave it with exit");
    if (words.join() === "ex") throw badArguments("ex is ambiguous; type exit or export");
    let stdin = runs("txn") ? await readTxn(source) : undefined;
    const given = toFlagValues(allFlags(path), scanCommand(path, args));
    const hasCredentials = await this.#credentials.allows(name, given, this.#pinned);
    const env = hasCredentials ? this.#context.io.env : this.#envWithoutCredentials;
    const inherit: typeof this.inherit = (...line) => this.#addFlags(...line, { hasCredentials });
    const { cache } = this;
    const getStdin = (): Readable => (stdin ??= openStdin());
    const status = await this.#context.runLine({
      args: words,
      env,
      getStdin,
      inherit,
      cache,
      signal,
    });
    if (status === ExitCode.success && runs("context use")) this.#switchTo(scan().args[0] ?? "");
    return status;
  }

  /** Without a context, the shell returns to the connection flags that it was started with. */
  #switchTo(context: string): void {
    const given = this.#context.flags.given();
    for (const name of CLUSTER_FLAGS) {
      const value = given.get(name);
      const applies =
        context === "" && (this.#initialContext === "" || ENDPOINT_FLAGS.includes(name));
      if (value !== undefined && applies) this.#inherited.set(name, value);
      else this.#inherited.delete(name);
    }
    this.#pin(context);
  }

  /** Without a context it pins the endpoints, because `--context ''` would also lift the protection of read-only contexts. */
  #pin(context: string): void {
    const { flags } = this.#context;
    if (context !== "" || flags.changed("context")) {
      this.#inherited.set("context", context);
      return;
    }
    this.#inherited.delete("context");
    if (!ENDPOINT_FLAGS.some((name) => flags.changed(name))) {
      this.#inherited.set("endpoints", flags.strings("endpoints"));
    }
  }
}

/** Reads the whole transaction first, so that none of its requests can run as a command of its own. */
async function readTxn(source: LineSource): Promise<Readable> {
  let text = "";
  for (const block of TXN_BLOCKS) {
    for (let line; line !== ""; text += `${line}\n`) {
      line = (await source.next(block))?.trim();
      if (line === undefined) {
        const message =
          "the txn is incomplete and was not sent; end each of its three blocks with an empty line";
        throw invalidInput(message);
      }
    }
  }
  return Readable.from([Buffer.from(toBytes(text))]);
}

export function isExit(words: readonly string[]): boolean {
  return words.length === 1 && ["exit", "quit"].includes(words[0]!);
}
