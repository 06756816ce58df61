/**
 * The location and structure of `contexts.json`, the file of saved cluster connections. kvorumctl manages the file,
 * and `kvorum init` adds a context to it.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { type JsonMember, type JsonNode, JsonParser } from "./text/json-parser.ts";
import { expandHome } from "./text/expand-home.ts";
import { InputError } from "./text/input-error.ts";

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
  // A unit file or a quoted assignment leaves `~` as it is.
  const expand = (path: string): string | undefined => {
    const expanded = expandHome(path, env, existsSync);
    return "path" in expanded ? expanded.path : undefined;
  };
  const { KVORUMCTL_CONTEXTS: file, XDG_CONFIG_HOME: configHome } = env;
  if (file) return expand(file);
  const home = env["HOME"] || env["USERPROFILE"];
  const directory = configHome ? expand(configHome) : home && join(home, ".config");
  return directory ? join(directory, "kvorumctl", "contexts.json") : undefined;
}

export interface ParsedContextsFile extends ContextsFile {
  /** Entries that are ignored. */
  readonly warnings: readonly InputError[];
  /** Returns the line of a context's setting. */
  readonly lineOf: (context: string, field: string) => number | undefined;
}

/** Returns the members of an object by name. The last of several with one name applies, as in `JSON.parse`. */
function readObject(
  node: JsonNode | undefined,
  label: string,
  duplicates: InputError[],
): Map<string, JsonMember> {
  const members = new Map<string, JsonMember>();
  if (node === undefined) return members;
  if (node.kind !== "map") throw new InputError(node.line, `${label} must be a JSON object`);
  for (const member of node.members) {
    const { name, line } = member;
    const first = members.get(name)?.line;
    if (first !== undefined) {
      const problem = `${label} already has ${JSON.stringify(name)} on line ${first}`;
      const effect = "which is ignored, and dropped when the file is next saved";
      duplicates.push(new InputError(line, `${problem}, ${effect}; remove or rename one`));
    }
    members.set(name, member);
  }
  return members;
}

/** Throws `InputError`. Does not validate the settings of the contexts. */
export function parseContextsFile(text: string): ParsedContextsFile {
  const parser = Object.assign(new JsonParser(), { text, isLastWindow: true });
  const duplicates: InputError[] = [];
  const root = readObject(parser.value(0), "the file", duplicates);
  if (parser.peek() !== "") throw parser.syntaxError('unexpected text after the closing "}"');
  const settings = new Map<string, ReadonlyMap<string, JsonMember>>();
  const entries = readObject(root.get("contexts")?.value, '"contexts"', duplicates);
  for (const { name, value } of entries.values()) {
    settings.set(name, readObject(value, `context ${name}`, duplicates));
  }
  const { current, contexts = {} } = JSON.parse(text) as {
    current?: string;
    contexts?: Record<string, ContextFields>;
  };
  const warnings = [...root.values()]
    .filter(({ name }) => name !== "current" && name !== "contexts")
    .map(
      ({ name, line }) =>
        new InputError(
          line,
          `the unknown entry ${JSON.stringify(name)} is ignored; expected "current" or "contexts"`,
        ),
    );
  if (current !== undefined && !settings.has(current)) {
    // A misspelled "contexts" is the likely cause, and an error prints no warnings.
    const cause = warnings[0] ? `; on line ${warnings[0].line}, ${warnings[0].message}` : "";
    const message = `"current" refers to the unknown context ${JSON.stringify(current)}${cause}`;
    throw new InputError(root.get("current")?.line, message);
  }
  return {
    current,
    contexts: new Map(Object.entries(contexts)),
    warnings: [...warnings, ...duplicates],
    lineOf: (context, field) => settings.get(context)?.get(field)?.line,
  };
}

export function formatContextsFile({ current, contexts }: ContextsFile): string {
  return `${JSON.stringify({ current, contexts: Object.fromEntries(contexts) }, undefined, 2)}\n`;
}
