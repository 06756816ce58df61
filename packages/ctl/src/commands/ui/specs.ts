import type { CommandDeclaration } from "../../grammar/command-spec.ts";
import { DECODE_FLAGS, NOOP_PREFIX_FLAG, SEPARATOR_FLAG } from "../shared/flags.ts";

export const ui: CommandDeclaration = {
  use: "ui [prefix]",
  completes: ["key"],
  short: "Browse keys and members in a terminal UI",
  long: `Browse keys and members in a full-screen terminal UI with live updates. Press ? for help, q to quit.

If your RBAC permissions cover only part of the keyspace, pass a prefix within that part.`,
  example: `  kvorumctl ui

  # Browse one prefix without write access
  kvorumctl ui --read-only /registry/`,
  group: "Utility commands",
  extension: true,
  flags: [
    { name: "read-only", kind: "bool", usage: "disable all actions that write" },
    ...DECODE_FLAGS,
    NOOP_PREFIX_FLAG,
    SEPARATOR_FLAG,
  ],
  load: async () => (await import("./ui.ts")).ui,
};
