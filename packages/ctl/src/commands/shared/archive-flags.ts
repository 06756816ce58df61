/** Reads `--from`, which names a backup archive. */
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import type { CommandContext } from "../../command.ts";
import { badArguments } from "./arguments.ts";

const HAS_SCHEME = /^[a-z][a-z0-9+.-]+:\/\//i;

/** Returns the URL that `--from` names, which may be a directory. Empty if the flag is not set. */
export function readArchiveUrl({ flags }: CommandContext): string {
  rejectEmpty(flags, "from");
  const location = flags.string("from");
  return location === "" || HAS_SCHEME.test(location)
    ? location
    : pathToFileURL(resolve(location)).href;
}

function rejectEmpty(flags: CommandContext["flags"], name: string): void {
  if (!flags.changed(name) || flags.string(name) !== "") return;
  throw badArguments(`--${name} is empty; give it a value or omit it`);
}
