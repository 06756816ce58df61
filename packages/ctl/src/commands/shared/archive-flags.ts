/** Reads `--from`, which names a backup archive. */
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import type { CommandContext } from "../../command.ts";
import { rejectEmptyFlags } from "./arguments.ts";

const HAS_SCHEME = /^[a-z][a-z0-9+.-]+:\/\//i;

/** Returns the URL that `--from` names, which may be a directory. Empty if the flag is not set. */
export function readArchiveUrl({ flags }: CommandContext): string {
  rejectEmptyFlags(flags, ["from"]);
  const location = flags.string("from");
  return location === "" || HAS_SCHEME.test(location)
    ? location
    : pathToFileURL(resolve(location)).href;
}
