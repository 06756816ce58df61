/**
 * Computes shell completions for a partial command line. It runs while the user types, so it never prompts or prints
 * errors, and it offers names from the cluster only if the cluster responds within a short timeout.
 */
import { Readable } from "node:stream";
import {
  allFlags,
  commandOf,
  type CommandPath,
  type CommandSpec,
  type FlagSpec,
  isExtensionCommand,
  type ResourceKind,
} from "../grammar/command-spec.ts";
import { findCommand } from "../grammar/find-command.ts";
import { scanArguments, scannedFlags } from "../grammar/flag-scan.ts";
import type { Host } from "../host/host.ts";
import { openSession, type OpenSession } from "../session/session.ts";
import { isPrintable } from "./shell-line.ts";

const LOOKUP_TIMEOUT_MS = 1000;

/** The word being completed: a flag value or an argument. */
interface Target {
  readonly path: CommandPath;
  readonly before: readonly string[];
  readonly text: string;
  readonly resource: ResourceKind | undefined;
  /** True if the command tree may supply candidates: commands, flags or a flag's choices. */
  readonly usesGrammar: boolean;
}

function flagBefore(path: CommandPath, word: string | undefined): FlagSpec | undefined {
  const flag = allFlags(path).find(({ name, shorthand }) =>
    [`--${name}`, `-${shorthand}`].includes(word ?? ""),
  );
  return flag?.kind === "bool" ? undefined : flag;
}

function targetOf(root: CommandSpec, words: readonly string[]): Target {
  const text = words.at(-1) ?? "";
  const { path, args: before } = findCommand(root, words.slice(0, -1));
  const flag = flagBefore(path, before.at(-1));
  if (flag !== undefined) {
    const usesGrammar = flag.choices !== undefined;
    return { path, before: before.slice(0, -1), text, resource: flag.completes, usesGrammar };
  }
  const { completes = [], commands = [] } = commandOf(path);
  const { args } = scanArguments(allFlags(path), before, isExtensionCommand(path));
  const isFlag = text.startsWith("-");
  const usesGrammar = isFlag || (commands.length > 0 && args.length === 0);
  return { path, before, text, resource: isFlag ? undefined : completes[args.length], usesGrammar };
}

/** Returns a host with empty stdin that discards all output. */
const quietHost = (host: Host): Host => ({
  args: host.args,
  env: host.env,
  stdin: Readable.from([]),
  stdinIsTerminal: false,
  stdoutIsTerminal: false,
  stderrIsTTY: false,
  out: () => undefined,
  err: () => undefined,
  flush: () => Promise.resolve(),
  styleOf: (output) => host.styleOf(output),
});

/** Looks up names in a dedicated session. `close` may be called at any time. */
function lookUp(host: Host, { path, before, text, resource }: Target) {
  let session: Promise<OpenSession> | undefined;
  const open = (): Promise<OpenSession> => {
    const flags = allFlags(path);
    const given = scannedFlags(flags, scanArguments(flags, before, isExtensionCommand(path)));
    session ??= openSession(path, given, quietHost(host));
    return session;
  };
  const names = async (): Promise<readonly string[]> => {
    if (resource === undefined) return [];
    return (await import("./live-names.ts")).liveNames(resource, text, { host, open });
  };
  const close = (): void => void session?.then((opened) => opened.close()).catch(() => undefined);
  return { names: names(), close };
}

/** Returns no names if the lookup fails or times out. */
async function lookUpWithTimeout(host: Host, target: Target): Promise<readonly string[]> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<readonly string[]>((resolve) => {
    timer = setTimeout(() => resolve([]), LOOKUP_TIMEOUT_MS);
  });
  const { names, close } = lookUp(host, target);
  try {
    return await Promise.race([names, timeout]);
  } catch {
    return []; // The command reports the error when it runs.
  } finally {
    clearTimeout(timer);
    close();
  }
}

/** Returns completions for the last of `words`, a command line without the program name. */
export async function complete(
  root: CommandSpec,
  words: readonly string[],
  host: Host,
): Promise<readonly string[]> {
  const [, flag, value] = /^(--[\w-]+)=(.*)$/s.exec(words.at(-1) ?? "") ?? [];
  if (flag !== undefined && value !== undefined) {
    const found = await complete(root, [...words.slice(0, -1), flag, value], host);
    return found.map((candidate) => `${flag}=${candidate}`);
  }
  const target = targetOf(root, words);
  const known = target.usesGrammar
    ? await (await import("./grammar-completions.ts")).grammarCompletions(root, words)
    : [];
  const names = await lookUpWithTimeout(host, target);
  const matching = names.filter((name) => name.startsWith(target.text) && isPrintable(name));
  return [...known, ...matching.toSorted()];
}
