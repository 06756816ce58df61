/** Reads `--from` and `--identity`, which name a backup archive and its key. */
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { toUtf8 } from "@kvorum/proto/text";
import type { CommandContext } from "../../command.ts";
import { readInputBytes } from "../../keyspace/files/source.ts";
import { badArguments } from "./arguments.ts";

const HAS_SCHEME = /^[a-z][a-z0-9+.-]+:\/\//i;
const IDENTITY_BYTES_MAX = 1024 * 1024;

export async function readIdentities({ flags, io }: CommandContext): Promise<string | undefined> {
  if (!flags.has("identity")) return undefined;
  rejectEmpty(flags, "identity");
  const path =
    flags.string("identity") || io.env["KVORUMCTL_IDENTITY"] || io.env["ETCDCTL_IDENTITY"];
  if (!path) return undefined;
  // The error for a missing file would print the key.
  if (/AGE-SECRET-KEY-/i.test(path)) {
    throw badArguments("--identity takes a file name, not a key; to pipe the key in, pass -");
  }
  let bytes = Buffer.alloc(0);
  for await (const chunk of readInputBytes(path, io)) {
    bytes = Buffer.concat([bytes, chunk]);
    if (bytes.length > IDENTITY_BYTES_MAX) {
      throw badArguments(`--identity: ${path} is too large for a key file from age-keygen`);
    }
  }
  return toUtf8(bytes).toString();
}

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
