/**
 * Each global flag can be set by an ETCDCTL_* variable. Setting both the flag and its variable is an
 * error. A variable that matches no flag causes a warning.
 */
import type { FlagSpec, FlagValue } from "./command-spec.ts";
import { type FlagValues, parseFlagValue } from "./flag-values.ts";

const PREFIX = "ETCDCTL_";

export interface EnvironmentFlags {
  readonly values: ReadonlyMap<string, FlagValue>;
  /** A variable whose flag is also set on the command line. */
  readonly conflict?: string;
  /** ETCDCTL_* variables that match no flag, as NAME=value. */
  readonly unrecognized: readonly string[];
}

export function toEnvName(flag: string): string {
  return PREFIX + flag.toUpperCase().replaceAll("-", "_");
}

/** Reads the variables of `flags`. Ignores a value that cannot be parsed, as etcdctl does. */
export function flagsFromEnvironment(
  flags: readonly FlagSpec[],
  cliFlags: FlagValues,
  env: NodeJS.ProcessEnv,
): EnvironmentFlags {
  const values = new Map<string, FlagValue>();
  const used = new Set<string>();
  const shadowed = new Set<string>();
  for (const flag of flags) {
    const variable = toEnvName(flag.name);
    const text = env[variable];
    if (cliFlags.changed(flag.name)) {
      shadowed.add(variable);
    } else if (text !== undefined && text !== "") {
      used.add(variable);
      const parsed = parseFlagValue(flag, text);
      if (parsed.error === undefined) values.set(flag.name, parsed.value);
    }
  }
  const unrecognized: string[] = [];
  for (const [name, text] of Object.entries(env)) {
    if (used.has(name)) continue;
    if (shadowed.has(name)) return { values, conflict: name, unrecognized };
    if (name.startsWith(PREFIX)) unrecognized.push(`${name}=${text}`);
  }
  return { values, unrecognized };
}
