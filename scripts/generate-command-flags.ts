/** Writes the commands and flags of kvorumctl as types, against which the compiler checks every suggested command. */
import { writeFileSync } from "node:fs";
import { ROOT } from "../packages/ctl/src/commands/root.ts";
import type { CommandSpec, FlagSpec } from "../packages/ctl/src/grammar/command-spec.ts";

const union = (flags: readonly FlagSpec[]): string =>
  flags.map(({ name }) => `"${name}"`).join(" | ") || "never";

function listCommands(spec: CommandSpec, name: string, inherited: readonly FlagSpec[]): string[] {
  const shared = [...inherited, ...(spec.persistentFlags ?? [])];
  return [
    ...(spec.load ? [`  "${name}": ${union([...(spec.flags ?? []), ...shared])};`] : []),
    ...(spec.commands ?? []).flatMap((child) =>
      listCommands(child, `${name} ${child.name}`, shared),
    ),
  ];
}

const lines = [
  "// Generated from the command specs by scripts/generate-command-flags.ts. Do not edit.",
  `export type GlobalFlag = ${union(ROOT.persistentFlags ?? [])} | "help";`,
  "",
  "export interface CommandFlags {",
  ...(ROOT.commands ?? []).flatMap((spec) => listCommands(spec, spec.name, [])).toSorted(),
  "}",
];
writeFileSync(
  new URL("../packages/ctl/src/advice/command-flags.gen.ts", import.meta.url),
  `${lines.join("\n")}\n`,
);
