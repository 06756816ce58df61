/** Definition of `ui`. */
import type { CommandSpec } from "../../grammar/command-spec.ts";
import { ALWAYS_PREFIX } from "../shared/flags.ts";

export const UI: CommandSpec = {
  name: "ui",
  use: "ui [prefix]",
  completes: ["key"],
  short: "Shows keys and members on a full screen",
  long: `Shows keys and members on a full screen, and follows their changes. Press ? for help, q to quit.

Users whose roles cover a part of the keys give a prefix within that part.`,
  example: `  kvorumctl ui

  # Only these keys, and no key press can change them
  kvorumctl ui --read-only /registry/`,
  group: "Utility commands",
  own: true,
  flags: [
    { name: "read-only", kind: "bool", usage: "change nothing, whatever key is pressed" },
    ALWAYS_PREFIX,
    {
      name: "separator",
      kind: "string",
      default: "/",
      usage: "text that ends the name of a folder",
    },
  ],
  load: async () => (await import("./ui.ts")).ui,
};
