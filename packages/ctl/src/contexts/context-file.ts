/**
 * The file in which people keep how to reach their clusters: `contexts.json`, below $XDG_CONFIG_HOME or ~/.config. The
 * fields of a context are the global flags that they stand for. Without a file, or without a home, there are no contexts.
 */
import { mkdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import type { FlagKind, FlagValue } from "../grammar/command-spec.ts";
import { CONTEXT_FLAGS } from "../grammar/global-flags.ts";
import { openErrorText, osErrorText } from "../host/os-error.ts";

export interface Context {
  readonly name: string;
  /** Values of global flags. */
  readonly flags: ReadonlyMap<string, FlagValue>;
  /** Changes of the cluster need `--allow-changes`. */
  readonly isReadOnly: boolean;
}

export interface Contexts {
  /** The context that counts when none is named. */
  readonly current: string | undefined;
  readonly all: ReadonlyMap<string, Context>;
}

/** Names that need no quotes in a shell. They have no colon, so none looks like host:port. */
export const CONTEXT_NAME: RegExp = /^\w[\w.@-]*$/;
const READ_ONLY = "read-only";
/** Settings that only their owner may see. */
export const SECRETS: ReadonlySet<string> = new Set(["password", "auth-jwt-token"]);
const OTHERS = 0o077;
const OWNER_ONLY = 0o700;
/** Errors that mean "no file": there is none, or its folder is closed to a service without a home of its own. */
const ABSENT: ReadonlySet<unknown> = new Set(["ENOENT", "ENOTDIR", "EACCES"]);

const KINDS: Partial<Record<FlagKind, string>> = {
  bool: "true or false",
  string: "a text",
  strings: "a list of texts",
};

/** Undefined when the environment names no place for the file. */
export function contextsPath(env: NodeJS.ProcessEnv): string | undefined {
  const { KVORUMCTL_CONTEXTS: file, XDG_CONFIG_HOME: settings } = env;
  if (file) return file;
  const home = env["HOME"] || env["USERPROFILE"];
  const folder = settings || (home && join(home, ".config"));
  return folder ? join(folder, "kvorumctl", "contexts.json") : undefined;
}

function hasKind(value: unknown, kind: FlagKind): value is FlagValue {
  if (kind !== "strings") return typeof value === (kind === "bool" ? "boolean" : "string");
  return Array.isArray(value) && value.every((one) => typeof one === "string");
}

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null && !Array.isArray(value);

class Reader {
  readonly #path: string;

  constructor(path: string) {
    this.#path = path;
  }

  read(text: string): Contexts {
    const whole = this.#parse(text);
    const { current, contexts = {} } = isObject(whole) ? whole : {};
    if (!isObject(whole) || !isObject(contexts)) throw this.#mistake("it has no contexts");
    const all = Object.entries(contexts).map(([name, fields]) => this.#context(name, fields));
    if (current !== undefined && !all.some(({ name }) => name === current)) {
      throw this.#mistake(`there is no context ${JSON.stringify(current)}, which "current" names`);
    }
    const byName = new Map(all.map((context) => [context.name, context]));
    return { current: current as string | undefined, all: byName };
  }

  #parse(text: string): unknown {
    try {
      return JSON.parse(text);
    } catch (error) {
      throw this.#mistake((error as Error).message);
    }
  }

  #context(name: string, fields: unknown): Context {
    if (!isObject(fields)) throw this.#mistake(`context ${name} has no settings`);
    const { [READ_ONLY]: isReadOnly = false, ...rest } = fields;
    if (typeof isReadOnly !== "boolean") throw this.#wrongKind(name, READ_ONLY, "bool");
    const flags = Object.entries(rest).map(([field, value]) => {
      const flag = CONTEXT_FLAGS.find((known) => known.name === field);
      if (flag === undefined) throw this.#mistake(`context ${name} has an unknown "${field}"`);
      if (!hasKind(value, flag.kind)) throw this.#wrongKind(name, field, flag.kind);
      return [field, value] as const;
    });
    return { name, flags: new Map(flags), isReadOnly };
  }

  #wrongKind(name: string, field: string, kind: FlagKind): CtlError {
    return this.#mistake(`"${field}" of context ${name} must be ${KINDS[kind]}`);
  }

  #mistake(text: string): CtlError {
    return new CtlError(ExitCode.badArgs, `${this.#path}: ${text}`);
  }
}

function hasSecret({ flags }: Context): boolean {
  const user = flags.get("user");
  const isUserWithPassword = typeof user === "string" && user.includes(":");
  return isUserWithPassword || [...SECRETS].some((name) => flags.has(name));
}

/** Undefined if there is no file. Refuses one with passwords that others can read. */
export function readContexts(path: string): Contexts | undefined {
  let text: string;
  try {
    text = readFileSync(path, "utf8");
  } catch (error) {
    if (ABSENT.has((error as NodeJS.ErrnoException).code)) return undefined;
    throw new CtlError(ExitCode.badArgs, openErrorText(error, path), { cause: error });
  }
  const contexts = new Reader(path).read(text);
  // Windows controls access with ACLs, and reports every file as readable by all.
  const isOpen = process.platform !== "win32" && (statSync(path).mode & OTHERS) !== 0;
  if (isOpen && [...contexts.all.values()].some(hasSecret)) {
    const why = "it holds a password, and others may read it; close it to them";
    throw new CtlError(ExitCode.badArgs, `${path}: ${why}: chmod 600 ${path}`);
  }
  return contexts;
}

/** Throws CtlError if there is no such context. */
export function contextNamed(contexts: Contexts | undefined, name: string): Context {
  const context = contexts?.all.get(name);
  if (context !== undefined) return context;
  throw new CtlError(ExitCode.badArgs, `there is no context ${name}; context list shows all`);
}

/** Replaces the file as a whole. Only its owner can read it. */
export async function writeContexts(path: string, { current, all }: Contexts): Promise<void> {
  const { WholeFile } = await import("../host/atomic-file.ts");
  const contexts = [...all.values()].map(({ name, flags, isReadOnly }) => {
    const fields = { ...Object.fromEntries(flags), ...(isReadOnly && { [READ_ONLY]: true }) };
    return [name, fields] as const;
  });
  const text = JSON.stringify({ current, contexts: Object.fromEntries(contexts) }, undefined, 2);
  await WholeFile.write(target(path), (file) => file.append(`${text}\n`));
}

/** The file behind a link, which stays a link. Makes the folder of a new file. */
function target(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    const folder = dirname(path);
    try {
      mkdirSync(folder, { recursive: true, mode: OWNER_ONLY });
    } catch (error) {
      throw new CtlError(ExitCode.io, osErrorText("mkdir", error, folder), { cause: error });
    }
    return path;
  }
}
