/**
 * Computes shell completions for a partial command line. It runs while the user types, so it never prompts or prints
 * errors, and it offers names from the cluster only if the cluster responds within a short timeout.
 */
import { Readable } from "node:stream";
import {
  allFlags,
  leafCommand,
  type CommandPath,
  type CommandSpec,
  type FlagSpec,
  isExtensionCommand,
  type ResourceKind,
} from "../grammar/command-spec.ts";
import { findCommand } from "../grammar/find-command.ts";
import { scanArguments, type ScannedArguments, toFlagValues } from "../grammar/scan-arguments.ts";
import type { Io } from "../io/io.ts";
import { resultWithin } from "../io/pause.ts";
import { openSession, type OpenSession } from "../session/session.ts";
import { isPrintable } from "./shell-line.ts";

const LOOKUP_TIMEOUT_MS = 1000;

type Connect = typeof openSession;

const scan = (path: CommandPath, words: readonly string[]): ScannedArguments =>
  scanArguments(allFlags(path), words, { isExtensionCommand: isExtensionCommand(path) });

/** The word being completed: a flag value or an argument. */
interface CompletionTarget {
  readonly path: CommandPath;
  readonly precedingArgs: readonly string[];
  readonly text: string;
  readonly resource: ResourceKind | undefined;
  /** True if the command tree may supply candidates: commands, flags or a flag's choices. */
  readonly usesGrammar: boolean;
  /** Further candidates: the command's selectors that are not yet given. */
  readonly keywords?: readonly string[];
}

function findValueFlag(path: CommandPath, word: string | undefined): FlagSpec | undefined {
  const flag = allFlags(path).find(({ name, shorthand }) =>
    [`--${name}`, `-${shorthand}`].includes(word ?? ""),
  );
  return flag?.kind === "bool" ? undefined : flag;
}

function findTarget(root: CommandSpec, words: readonly string[]): CompletionTarget {
  const text = words.at(-1) ?? "";
  const { path, args: precedingArgs } = findCommand(root, words.slice(0, -1));
  const flag = findValueFlag(path, precedingArgs.at(-1));
  if (flag !== undefined) {
    const usesGrammar = flag.choices !== undefined;
    return {
      path,
      precedingArgs: precedingArgs.slice(0, -1),
      text,
      resource: flag.completes,
      usesGrammar,
    };
  }
  const { completes = [], commands = [], selectors } = leafCommand(path);
  const { args } = scan(path, precedingArgs);
  const isFlag = text.startsWith("-");
  const usesGrammar = isFlag || (commands.length > 0 && args.length === 0);
  if (selectors !== undefined && !isFlag) {
    const isValue = args.length % 2 === 1;
    const [, resource] = Object.entries(selectors).find(([word]) => word === args.at(-1)) ?? [];
    const target = { path, precedingArgs, text, usesGrammar };
    if (isValue) return { ...target, resource };
    const keywords = Object.keys(selectors).filter((word) => !args.includes(word));
    return { ...target, resource: undefined, keywords };
  }
  return {
    path,
    precedingArgs,
    text,
    resource: isFlag ? undefined : completes[args.length],
    usesGrammar,
  };
}

/** Returns an `Io` with empty stdin that discards all output. */
const quietIo = (io: Io): Io => ({
  args: io.args,
  env: { ...io.env },
  stdin: Readable.from([]),
  stdinIsTerminal: false,
  stdoutIsTerminal: false,
  stderrIsTTY: false,
  out: () => undefined,
  err: () => undefined,
  flush: () => Promise.resolve(),
  loadStyle: (output) => io.loadStyle(output),
});

/** Looks up names in a dedicated session. `close` may be called at any time. */
function lookUp(
  io: Io,
  { path, precedingArgs, text, resource }: CompletionTarget,
  connect: Connect,
) {
  let session: Promise<OpenSession> | undefined;
  const open = (): Promise<OpenSession> => {
    const flagValues = toFlagValues(allFlags(path), scan(path, precedingArgs));
    session ??= connect(path, flagValues, quietIo(io));
    return session;
  };
  const names = async (): Promise<readonly string[]> => {
    if (resource === undefined) return [];
    return (await import("./look-up-names.ts")).lookUpNames(resource, text, { io, open });
  };
  const close = (): void => void session?.then((opened) => opened.close()).catch(() => undefined);
  return { names: names(), close };
}

/** Returns no names if the lookup fails or times out. */
async function lookUpWithTimeout(
  io: Io,
  target: CompletionTarget,
  connect: Connect,
): Promise<readonly string[]> {
  const { names, close } = lookUp(io, target, connect);
  // The command reports an error when it runs.
  return (await resultWithin(LOOKUP_TIMEOUT_MS, names).finally(close)) ?? [];
}

/** Returns completions for the last of `words`, a command line without the program name. */
export async function complete(
  root: CommandSpec,
  words: readonly string[],
  io: Io,
  connect: Connect = openSession,
): Promise<readonly string[]> {
  const [, flag, value] = /^(--[\w-]+)=(.*)$/s.exec(words.at(-1) ?? "") ?? [];
  if (flag !== undefined && value !== undefined) {
    const completions = await complete(root, [...words.slice(0, -1), flag, value], io, connect);
    return completions.map((candidate) => `${flag}=${candidate}`);
  }
  const target = findTarget(root, words);
  const staticCandidates = target.usesGrammar
    ? await (await import("./grammar-completions.ts")).grammarCompletions(root, words)
    : [];
  const names = target.keywords ?? (await lookUpWithTimeout(io, target, connect));
  const matching = names.filter((name) => name.startsWith(target.text) && isPrintable(name));
  return [...staticCandidates, ...matching.toSorted()];
}
