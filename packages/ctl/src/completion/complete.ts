/**
 * Answers a shell that asks how a command line may go on. Names in the cluster are offered if it answers at once. A person
 * is typing: nothing is asked, printed or waited for.
 */
import { Readable } from "node:stream";
import {
  allFlags,
  commandOf,
  type CommandPath,
  type CommandSpec,
  type FlagSpec,
  isOwnCommand,
  type NamedThing,
} from "../grammar/command-spec.ts";
import { findCommand } from "../grammar/find-command.ts";
import { scanArguments, scannedFlags } from "../grammar/flag-scan.ts";
import type { Host } from "../host/host.ts";
import { openSession, type OpenSession } from "../session/session.ts";
import { canBeTyped } from "./can-be-typed.ts";

const PATIENCE_MS = 1000;

/** The person is typing this: the value of a flag, or an argument. */
interface Place {
  readonly path: CommandPath;
  readonly before: readonly string[];
  readonly text: string;
  readonly thing: NamedThing | undefined;
  /** The grammar may know candidates, too: commands, flags, values of a flag. */
  readonly isGrammars: boolean;
}

function flagBefore(path: CommandPath, word: string | undefined): FlagSpec | undefined {
  const flag = allFlags(path).find(({ name, shorthand }) =>
    [`--${name}`, `-${shorthand}`].includes(word ?? ""),
  );
  return flag?.kind === "bool" ? undefined : flag;
}

function placeOf(root: CommandSpec, words: readonly string[]): Place {
  const text = words.at(-1) ?? "";
  const { path, args: before } = findCommand(root, words.slice(0, -1));
  const flag = flagBefore(path, before.at(-1));
  if (flag !== undefined) {
    const isGrammars = flag.choices !== undefined;
    return { path, before: before.slice(0, -1), text, thing: flag.completes, isGrammars };
  }
  const { completes = [], commands = [] } = commandOf(path);
  const { args } = scanArguments(allFlags(path), before, isOwnCommand(path));
  const isFlag = text.startsWith("-");
  const isGrammars = isFlag || (commands.length > 0 && args.length === 0);
  return { path, before, text, thing: isFlag ? undefined : completes[args.length], isGrammars };
}

/** A host that nobody hears, and that has no answers. */
const silent = (host: Host): Host => ({
  args: host.args,
  env: host.env,
  stdin: Readable.from([]),
  stdinIsTerminal: false,
  stdoutIsTerminal: false,
  stderrHasAudience: false,
  out: () => undefined,
  err: () => undefined,
  flush: () => Promise.resolve(),
  styleOf: (output) => host.styleOf(output),
});

/** Looks names up with a session of its own, which `close` ends at any time. */
function lookUp(host: Host, { path, before, text, thing }: Place) {
  let session: Promise<OpenSession> | undefined;
  const open = (): Promise<OpenSession> => {
    const flags = allFlags(path);
    const given = scannedFlags(flags, scanArguments(flags, before, isOwnCommand(path)));
    session ??= openSession(path, given, silent(host));
    return session;
  };
  const names = async (): Promise<readonly string[]> => {
    if (thing === undefined) return [];
    return (await import("./live-names.ts")).liveNames(thing, text, { host, open });
  };
  const close = (): void => void session?.then((opened) => opened.close()).catch(() => undefined);
  return { names: names(), close };
}

/** Finds no names if the answer comes too late. */
async function namesInTime(host: Host, place: Place): Promise<readonly string[]> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<readonly string[]>((resolve) => {
    timer = setTimeout(() => resolve([]), PATIENCE_MS);
  });
  const { names, close } = lookUp(host, place);
  try {
    return await Promise.race([names, late]);
  } catch {
    return []; // The command itself will say what is wrong.
  } finally {
    clearTimeout(timer);
    close();
  }
}

/** Completions for the last of `words`, a command line without the program's name. */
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
  const place = placeOf(root, words);
  const known = place.isGrammars
    ? await (await import("./grammar-completions.ts")).grammarCompletions(root, words)
    : [];
  const names = await namesInTime(host, place);
  const fitting = names.filter((name) => name.startsWith(place.text) && canBeTyped(name));
  return [...known, ...fitting.toSorted()];
}
