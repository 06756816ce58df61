/** The settings of a member, from its page /debug/vars. */
import type { Fact } from "./observations.ts";

interface Vars {
  readonly cmdline?: readonly string[];
  /** The settings in force. Only Kvorum tells them. */
  readonly "kvorum.settings"?: Readonly<Record<string, string>>;
}

/** Finds the settings by the names of their flags. etcd tells only those on its command line. */
export function settingsIn(text: string): Fact<ReadonlyMap<string, string>> {
  let vars: Vars;
  try {
    vars = JSON.parse(text) as Vars;
  } catch {
    return { missing: "/debug/vars is no JSON" };
  }
  const { cmdline = [], "kvorum.settings": all } = vars;
  if (all !== undefined) return { value: new Map(Object.entries(all)) };
  const flags = flagsIn(cmdline.slice(1));
  if (flags.has("config-file")) return { missing: "its settings are in a file" };
  return flags.size === 0 ? { missing: "its command line has no flags" } : { value: flags };
}

function flagsIn(words: readonly string[]): ReadonlyMap<string, string> {
  const flags = new Map<string, string>();
  for (const [i, word] of words.entries()) {
    const [, name, value] = /^--?([\w-]+)(?:=(.*))?$/s.exec(word) ?? [];
    if (name === undefined) continue;
    const next = words[i + 1];
    flags.set(name, value ?? (next === undefined || next.startsWith("-") ? "true" : next));
  }
  return flags;
}
