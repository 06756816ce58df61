/** Reads the age keys that `--identity` or its variable names. */
import { hasPrivateKey } from "@kvorum/proto/text";
import { badArguments, commandError, ioError } from "../ctl-error.ts";
import type { FlagValues } from "../grammar/flag-values.ts";
import type { Io } from "../io/io.ts";
import { formatOsError } from "../io/os-error.ts";

export interface IdentitySource {
  readonly io: Io;
  readonly flags?: FlagValues | undefined;
}

/** A command with two inputs must read a pipe, and ask for a passphrase, only once. */
const IDENTITIES = new WeakMap<FlagValues, Promise<string | undefined>>();

const isStdin = (path: string): boolean => path === "-" || path === "/dev/stdin";

export function listIdentityPaths({ flags, io }: IdentitySource): readonly string[] {
  if (flags?.has("identity") !== true) return [];
  if (flags.changed("identity")) return flags.strings("identity");
  const path = io.env["KVORUMCTL_IDENTITY"] || io.env["ETCDCTL_IDENTITY"];
  return path ? [path] : [];
}

/** `input` is the path of the file to decrypt. */
export function checkIdentityFlag(source: IdentitySource, input = ""): void {
  const paths = listIdentityPaths(source);
  const refuse = (problem: string): never => {
    throw badArguments(`--identity ${problem}`);
  };
  if (paths.includes("")) refuse("is empty; give it a value or omit it");
  if (paths.some(hasPrivateKey)) refuse("takes a file name, not a key; to pipe the key in, pass -");
  if (isStdin(input) && paths.some(isStdin)) {
    refuse("and the input cannot both come from stdin; name a file for one of them");
  }
}

async function readFiles(paths: readonly string[], io: Io): Promise<string | undefined> {
  const { readIdentityFiles } = await import("@kvorum/server/offline");
  return readIdentityFiles(paths, () => io.stdin).catch((error: unknown) => {
    const { message, cause } = error as Error;
    // Only the failure to read a file has a cause.
    if (cause === undefined) throw commandError(message);
    const { path } = cause as NodeJS.ErrnoException;
    throw ioError(path === undefined ? message : formatOsError("open", cause, path));
  });
}

export async function readIdentities(source: IdentitySource): Promise<string | undefined> {
  const { flags, io } = source;
  const paths = listIdentityPaths(source);
  if (flags === undefined || paths.length === 0) return undefined;
  checkIdentityFlag(source);
  return IDENTITIES.getOrInsertComputed(flags, () => readFiles(paths, io));
}
