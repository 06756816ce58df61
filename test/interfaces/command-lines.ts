/** Lists the commands, flags and environment variables of kvorumctl and the daemon. */
import { join } from "node:path";
import { runCommand } from "../harness/run-command.ts";
import type { Inventory } from "./inventory.ts";
import type { SourceTree } from "./source-tree.ts";

/** The parts of kvorumctl's specs that every release has. */
interface Command {
  readonly name: string;
  readonly flags?: readonly Flag[];
  readonly persistentFlags?: readonly Flag[];
  readonly commands?: readonly Command[];
  readonly load?: () => unknown;
}

interface Flag {
  readonly name: string;
  readonly shorthand?: string;
}

/** A variable that the code names, as opposed to one derived from a flag. */
const NAMED_VARIABLE = /(?:["`]|^ +|[{,] )((?:ETCD|ETCDCTL|KVORUM)_[A-Z_]*[A-Z])(?=["=:])/gm;

const SUBCOMMAND = /export const COMMAND: Subcommand/;

/** Finds an export by its declaration, because files move between releases. */
async function importExport<T>(sources: Map<string, string>, declaration: RegExp): Promise<T> {
  for (const [path, text] of sources) {
    const name = declaration.exec(text)?.[1];
    if (name !== undefined) return ((await import(path)) as Record<string, T>)[name]!;
  }
  throw new Error(`no source file matches ${declaration}`);
}

const matches = (sources: Map<string, string>, pattern: RegExp): string[] =>
  [...sources.values()].flatMap((text) => [...text.matchAll(pattern)].map((match) => match[1]!));

/** Returns the source text of each command's `load` function. */
export async function listCli(
  tree: SourceTree,
  inventory: Inventory,
): Promise<Map<string, string>> {
  const sources = tree.sources("ctl");
  const loaders = new Map<string, string>();
  const visit = (command: Command, name: string): void => {
    const flags = [...(command.flags ?? []), ...(command.persistentFlags ?? [])];
    inventory.add(
      `command ${name}`,
      flags.flatMap((flag) => [
        `--${flag.name}`,
        ...(flag.shorthand ? [`-${flag.shorthand}`] : []),
      ]),
    );
    if (command.load !== undefined) loaders.set(name, command.load.toString());
    for (const child of command.commands ?? []) visit(child, `${name} ${child.name}`);
  };
  const root = await importExport<Command>(sources, /export const (ROOT): CommandSpec/);
  visit(root, "kvorumctl");
  const variableOf = await importExport<(flag: string) => string>(
    sources,
    /export function (toEnvName|variableOf)\(/,
  );
  inventory.add("variables kvorumctl", [
    ...root.persistentFlags!.map(({ name }) => variableOf(name)),
    ...matches(sources, NAMED_VARIABLE),
  ]);
  return loaders;
}

export async function listDaemon(tree: SourceTree, inventory: Inventory): Promise<void> {
  const sources = tree.sources("server");
  const flags = await importExport<Map<string, unknown>>(sources, /export const (FLAGS)\b/);
  const names = [...flags.keys()];
  inventory.add(
    "command kvorum",
    names.map((name) => `--${name}`),
  );
  // Not every release exports the function that derives these names.
  inventory.add("variables kvorum", [
    ...names.map((name) => `ETCD_${name.toUpperCase().replaceAll("-", "_")}`),
    ...matches(sources, NAMED_VARIABLE),
  ]);
  const paths = [...sources].filter(([, text]) => SUBCOMMAND.test(text)).map(([path]) => path);
  for (const path of paths) {
    const { COMMAND } = (await import(path)) as { COMMAND: { words: string; flags: Flag[] } };
    inventory.add(
      `command kvorum ${COMMAND.words}`,
      COMMAND.flags.map(({ name }) => `--${name}`),
    );
  }
  if (paths.length === 0) await listSubcommandsFromHelp(tree, inventory);
}

/** Releases before 0.3.0 do not export their subcommands. */
async function listSubcommandsFromHelp({ root }: SourceTree, inventory: Inventory): Promise<void> {
  for (const words of ["dev", "gateway start"]) {
    const args = [join(root, "bin/kvorum"), ...words.split(" "), "--help"];
    const { stdout } = await runCommand(process.execPath, args, { cwd: root });
    if (!stdout.includes(`kvorum ${words} [flags]`)) continue;
    inventory.add(`command kvorum ${words}`, stdout.match(/(?<=^ +)--[\w.-]+/gm) ?? []);
  }
}
