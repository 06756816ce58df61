/** Flags that mean the same in several commands. */
import type { FlagSpec } from "../../grammar/command-spec.ts";

/** For commands whose argument is always a prefix: people type the flag from habit. */
export const ALWAYS_PREFIX: FlagSpec = {
  name: "prefix",
  kind: "bool",
  usage: "has no effect: the argument is always a prefix",
  hidden: true,
};

/** The flags of commands that change many keys. */
export function changeFlags(dryRunUsage: string): readonly FlagSpec[] {
  return [
    { name: "dry-run", kind: "bool", usage: dryRunUsage },
    { name: "diff", kind: "bool", usage: "with --dry-run: also show the values, line by line" },
    { name: "yes", shorthand: "y", kind: "bool", usage: "never ask for confirmation" },
  ];
}
