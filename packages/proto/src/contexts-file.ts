/**
 * The location and structure of `contexts.json`, the file of saved cluster connections. kvorumctl manages the file,
 * and `kvorum init` adds a context to it.
 */
import { join } from "node:path";

/** The settings of a context, named after the kvorumctl flags that they set. */
export type ContextFields = Readonly<Record<string, unknown>>;

export interface ContextsFile {
  /** The context that applies when none is named. */
  readonly current: string | undefined;
  readonly contexts: ReadonlyMap<string, ContextFields>;
}

/** Valid names need no shell quoting and contain no colon, so they cannot be confused with host:port. */
export const CONTEXT_NAME: RegExp = /^\w[\w.@-]*$/;

/** Returns undefined if the environment does not determine a path. */
export function contextsPath(
  env: Readonly<Record<string, string | undefined>>,
): string | undefined {
  const { KVORUMCTL_CONTEXTS: file, XDG_CONFIG_HOME: configHome } = env;
  if (file) return file;
  const home = env["HOME"] || env["USERPROFILE"];
  const directory = configHome || (home && join(home, ".config"));
  return directory ? join(directory, "kvorumctl", "contexts.json") : undefined;
}

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/** Throws `SyntaxError`. Does not validate the settings of the contexts. */
export function parseContextsFile(text: string): ContextsFile {
  const root: unknown = JSON.parse(text);
  const { current, contexts: byName = {} } = isObject(root) ? root : {};
  if (!isObject(root) || !isObject(byName)) {
    throw new SyntaxError('expected a JSON object with a "contexts" object');
  }
  const contexts = new Map<string, ContextFields>();
  for (const [name, fields] of Object.entries(byName)) {
    if (!isObject(fields)) throw new SyntaxError(`context ${name} has no settings`);
    contexts.set(name, fields);
  }
  if (current === undefined || (typeof current === "string" && contexts.has(current))) {
    return { current, contexts };
  }
  throw new SyntaxError(`"current" refers to the unknown context ${JSON.stringify(current)}`);
}

export function formatContextsFile({ current, contexts }: ContextsFile): string {
  return `${JSON.stringify({ current, contexts: Object.fromEntries(contexts) }, undefined, 2)}\n`;
}
