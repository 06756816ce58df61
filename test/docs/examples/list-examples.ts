/** Collects the command lines that the help of both programs shows. */
import { getExamples } from "../../../packages/ctl/src/commands/examples.ts";
import { ROOT } from "../../../packages/ctl/src/commands/root.ts";
import { type CommandPath, leafCommand } from "../../../packages/ctl/src/grammar/command-spec.ts";
import { USAGE } from "../../../packages/server/src/config/help.ts";

export function listCommands(path: CommandPath = [ROOT]): CommandPath[] {
  const children = leafCommand(path).commands ?? [];
  return [path, ...children.flatMap((child) => listCommands([...path, child]))];
}

/** Each alternative of a usage line, as in `kvorum -h | --help`, counts as one example. */
export function parseServerHelp(help: string): string[] {
  return [...help.matchAll(/^ {2}kvorum( .*)$/gm)].flatMap(([, rest = ""]) =>
    rest
      .replace(" [flags]", "")
      .split(" |")
      .map((args) => `kvorum${args}`),
  );
}

/** Returns each distinct line once. */
export function listExamples(): string[] {
  const lines = listCommands()
    .flatMap((path) => (getExamples(path) ?? "").replaceAll(/\\\n */g, "").split("\n"))
    .map((line) => line.trim())
    .filter((line) => line !== "" && !line.startsWith("#"));
  return [...new Set([...lines, ...parseServerHelp(USAGE)])];
}
