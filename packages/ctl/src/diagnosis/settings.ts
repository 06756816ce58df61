/** Parses the settings that a member shows at /debug/vars. */
import { parseJson } from "../plain-json.ts";
import type { Observation } from "./observations.ts";

interface Vars {
  readonly cmdline?: readonly string[];
  /** The effective settings. Only Kvorum reports them. */
  readonly "kvorum.settings"?: Readonly<Record<string, string>>;
}

/** Parses the settings, keyed by flag name. etcd exposes only those on its command line. */
export function parseSettings(text: string): Observation<ReadonlyMap<string, string>> {
  const vars = parseJson(text) as Vars | undefined;
  if (vars === undefined) return { missing: "/debug/vars is not valid JSON" };
  const { cmdline = [], "kvorum.settings": all } = vars;
  if (all !== undefined) return { value: new Map(Object.entries(all)) };
  const flags = parseFlags(cmdline.slice(1));
  if (flags.has("config-file")) return { missing: "its settings are in a config file" };
  return flags.size === 0 ? { missing: "its command line has no flags" } : { value: flags };
}

function parseFlags(words: readonly string[]): ReadonlyMap<string, string> {
  const flags = new Map<string, string>();
  for (const [i, word] of words.entries()) {
    const [, name, value] = /^--?([\w-]+)(?:=(.*))?$/s.exec(word) ?? [];
    if (name === undefined) continue;
    const next = words[i + 1];
    flags.set(name, value ?? (next === undefined || next.startsWith("-") ? "true" : next));
  }
  return flags;
}
