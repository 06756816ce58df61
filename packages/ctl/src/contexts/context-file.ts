/**
 * Reads and writes `contexts.json`, the file of saved cluster connections, under $XDG_CONFIG_HOME or
 * ~/.config. The fields of a context are named after the global flags that they set. Without the file or a
 * home directory, there are no contexts.
 */
import { mkdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { dirname } from "node:path";
import {
  type ContextFields,
  formatContextsFile,
  hideEndpointPasswords,
  parseContextsFile,
} from "@kvorum/proto";
import { decodeTextFile, InputError } from "@kvorum/proto/text";
import { badArguments, CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import type { FlagKind, FlagValue } from "../grammar/command-spec.ts";
import { CONTEXT_FLAGS } from "../grammar/global-flags.ts";
import { formatOsError, withOsError } from "../io/os-error.ts";

export interface Context {
  readonly name: string;
  /** Values of global flags. */
  readonly flags: ReadonlyMap<string, FlagValue>;
  /** True if writes to the cluster require `--allow-changes`. */
  readonly isReadOnly: boolean;
}

export interface Contexts {
  /** The context that applies when none is named. */
  readonly current: string | undefined;
  readonly all: ReadonlyMap<string, Context>;
  /** Lines for stderr about the entries that were ignored. */
  readonly warnings?: readonly string[];
}

const READ_ONLY = "read-only";
/** Settings that only the file's owner may read. */
export const SECRET_FLAGS: ReadonlySet<string> = new Set(["password", "auth-jwt-token"]);
const GROUP_OTHER_BITS = 0o077;
const OWNER_ONLY = 0o700;
/**
 * Errors that mean there is no contexts file. EACCES is included because a service account may have no accessible home
 * directory.
 */
const NO_FILE_ERRORS: ReadonlySet<unknown> = new Set(["ENOENT", "ENOTDIR", "EACCES"]);

const KIND_DESCRIPTIONS: Partial<Record<FlagKind, string>> = {
  bool: "true or false",
  string: "a string",
  strings: "a list of strings",
};

function hasKind(value: unknown, kind: FlagKind): value is FlagValue {
  if (kind !== "strings") return typeof value === (kind === "bool" ? "boolean" : "string");
  return Array.isArray(value) && value.every((item) => typeof item === "string");
}

function parseContext(
  name: string,
  fields: ContextFields,
  lineOf: (field: string) => number | undefined,
): Context {
  const wrongKindError = (field: string, kind: FlagKind): InputError =>
    new InputError(
      lineOf(field),
      `"${field}" of context ${name} must be ${KIND_DESCRIPTIONS[kind]}`,
    );
  const { [READ_ONLY]: isReadOnly = false, ...rest } = fields;
  if (typeof isReadOnly !== "boolean") throw wrongKindError(READ_ONLY, "bool");
  const flags = Object.entries(rest).map(([field, value]) => {
    const flag = CONTEXT_FLAGS.find((known) => known.name === field);
    if (flag === undefined) {
      throw new InputError(lineOf(field), `context ${name} has an unknown field "${field}"`);
    }
    if (!hasKind(value, flag.kind)) throw wrongKindError(field, flag.kind);
    const isEndpoints = field === "endpoints" && Array.isArray(value);
    return [field, isEndpoints ? value.map(hideEndpointPasswords) : value] as const;
  });
  return { name, flags: new Map(flags), isReadOnly };
}

function parseContexts(path: string, bytes: Uint8Array): Contexts {
  try {
    const { current, contexts, warnings, lineOf } = parseContextsFile(decodeTextFile(bytes));
    const all = [...contexts].map(([name, fields]) =>
      parseContext(name, fields, (field) => lineOf(name, field)),
    );
    return {
      current,
      all: new Map(all.map((context) => [context.name, context])),
      warnings: warnings.map((warning) => `Warning: ${warning.format(path)}\n`),
    };
  } catch (error) {
    throw error instanceof InputError ? badArguments(error.format(path)) : error;
  }
}

function hasSecret({ flags }: Context): boolean {
  const user = flags.get("user");
  const isUserWithPassword = typeof user === "string" && user.includes(":");
  return isUserWithPassword || [...SECRET_FLAGS].some((name) => flags.has(name));
}

/** Returns undefined if the file does not exist. Throws if it contains passwords and other users can access it. */
export function readContexts(path: string): Contexts | undefined {
  let bytes: Buffer;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    if (NO_FILE_ERRORS.has((error as NodeJS.ErrnoException).code)) return undefined;
    throw new CtlError(ExitCode.badArgs, formatOsError("open", error, path), { cause: error });
  }
  const contexts = parseContexts(path, bytes);
  // Windows controls access with ACLs, and reports every file as readable by all.
  const isAccessibleToOthers =
    process.platform !== "win32" && (statSync(path).mode & GROUP_OTHER_BITS) !== 0;
  if (isAccessibleToOthers && [...contexts.all.values()].some(hasSecret)) {
    const reason =
      "the file contains a password and is accessible to other users; restrict its permissions";
    throw badArguments(`${path}: ${reason}: chmod 600 ${path}`);
  }
  return contexts;
}

/** Throws CtlError if there is no such context. */
export function getContext(contexts: Contexts | undefined, name: string): Context {
  const context = contexts?.all.get(name);
  if (context !== undefined) return context;
  throw badArguments(`context ${name} does not exist; see "context list"`);
}

/** Replaces the file atomically, readable only by its owner. */
export async function writeContexts(path: string, { current, all }: Contexts): Promise<void> {
  const { AtomicFile } = await import("../io/atomic-file.ts");
  const contexts = [...all.values()].map(({ name, flags, isReadOnly }) => {
    const fields = { ...Object.fromEntries(flags), ...(isReadOnly && { [READ_ONLY]: true }) };
    return [name, fields] as const;
  });
  const text = formatContextsFile({ current, contexts: new Map(contexts) });
  await AtomicFile.write(await resolveWritePath(path), (file) => file.append(text));
}

/** Resolves a symlink so that replacing the file preserves the link. Creates the parent directory of a new file. */
async function resolveWritePath(path: string): Promise<string> {
  try {
    return realpathSync(path);
  } catch {
    const directory = dirname(path);
    const options = { recursive: true, mode: OWNER_ONLY };
    await withOsError("mkdir", directory, () => mkdirSync(directory, options));
    return path;
  }
}
