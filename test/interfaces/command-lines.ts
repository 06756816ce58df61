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
  // 0.1.0 has only the gateway, and no table of subcommands.
  const subcommands = new Set(["gateway start", ...matches(sources, /\bwords: "([a-z -]+)"/g)]);
  const main = join(tree.root, "packages/server/src/main.ts");
  await Promise.all(
    [...subcommands].map(async (words) => {
      const args = ["--conditions=source", "--import=tsx", main, ...words.split(" "), "--help"];
      const { code, stdout, stderr } = await runCommand(process.execPath, args, {
        cwd: tree.root,
        timeoutMs: 120_000,
      });
      if (code !== 0) throw new Error(`kvorum ${words} --help: exit ${code}\n${stderr}`);
      if (!stdout.includes(`kvorum ${words} [flags]`)) return;
      inventory.add(`command kvorum ${words}`, stdout.match(/(?<=^ +)--[\w.-]+/gm) ?? []);
    }),
  );
}
