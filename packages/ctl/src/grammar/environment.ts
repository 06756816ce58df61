/** Each global flag has a KVORUMCTL_* and an ETCDCTL_* variable. The flag comes first, then the variables in that order. */
import { badArguments } from "../ctl-error.ts";
import { type CommandPath, type FlagSpec, inheritedFlags, leafCommand } from "./command-spec.ts";
import { type FlagValues, formatFlagValue, parseFlagValue, unitHint } from "./flag-values.ts";
import { CONTEXT_FLAGS } from "./global-flags.ts";

const OWN_PREFIX = "KVORUMCTL_";
const ETCD_PREFIX = "ETCDCTL_";

/** The variables that do not correspond to a global flag. */
const OTHER_VARIABLES = ["KVORUMCTL_CONTEXTS", "KVORUMCTL_IDENTITY", "ETCDCTL_IDENTITY"];
const WATCH_VARIABLES = ["ETCDCTL_WATCH_KEY", "ETCDCTL_WATCH_RANGE_END"];

export function toEnvName(flag: string, prefix: string = ETCD_PREFIX): string {
  return prefix + flag.toUpperCase().replaceAll("-", "_");
}

type VariableNames = readonly [own: string, etcd: string];

/** A shell looks up every flag's variables for each line. */
const namesByFlag = new Map<string, VariableNames>();

/** Returns a flag's variables in order of precedence. */
export function variableNames({ name }: FlagSpec): VariableNames {
  return namesByFlag.getOrInsertComputed(name, () => [
    toEnvName(name, OWN_PREFIX),
    toEnvName(name),
  ]);
}

/** Returns the inherited flags that the command line leaves to a default from elsewhere. */
export function unsetFlags(path: CommandPath, flags: FlagValues): FlagSpec[] {
  // `export` has its own --output, which names a file.
  const hasOutputFile = leafCommand(path).flags?.some(({ name }) => name === "output") === true;
  return inheritedFlags(path).filter(({ name }) => {
    if (name === "output" && (hasOutputFile || flags.isGiven("write-out"))) return false;
    if (name === "write-out" && !hasOutputFile && flags.isGiven("output")) return false;
    return !flags.changed(name);
  });
}

/** Throws for an invalid value, unless it is in one of etcdctl's own variables, where etcdctl ignores it. */
export function applyVariables(
  path: CommandPath,
  cliFlags: FlagValues,
  env: NodeJS.ProcessEnv,
): FlagValues {
  let flags = cliFlags;
  for (const flag of unsetFlags(path, cliFlags)) {
    const variable = variableNames(flag).find((name) => env[name]);
    if (variable === undefined) continue;
    const parsed = parseFlagValue(flag, env[variable]!);
    if (parsed.error === undefined) flags = flags.withVariable(flag.name, parsed.value, variable);
    else if (variable.startsWith(OWN_PREFIX) || flag.extension === true) {
      throw badArguments(
        `invalid ${variable}: ${flag.kind === "bool" ? "give true or false" : (unitHint(flag) ?? parsed.error)}`,
      );
    }
  }
  return flags;
}

/**
 * Returns one of etcdctl's variables whose flag is given too, which etcdctl rejects. kvorumctl accepts a connection flag with
 * the variable's value, because its suggested commands repeat variables as flags.
 */
export function findConflict(
  path: CommandPath,
  flags: FlagValues,
  env: NodeJS.ProcessEnv,
): string | undefined {
  const agrees = (flag: FlagSpec): boolean => {
    const parsed = parseFlagValue(flag, env[toEnvName(flag.name)] ?? "");
    return (
      parsed.error === undefined && formatFlagValue(flag.kind, parsed.value) === flags.text(flag)
    );
  };
  const shadowed = inheritedFlags(path)
    .filter(({ name, extension }) => extension !== true && flags.isGiven(name))
    .filter(
      (flag) =>
        path[0].isDropIn === true ||
        !CONTEXT_FLAGS.some(({ name }) => name === flag.name) ||
        !agrees(flag),
    )
    .map(({ name }) => toEnvName(name));
  return Object.keys(env).find((name) => shadowed.includes(name));
}

/** Returns the variables that match no flag. As in etcdctl, that includes its own if they are empty. */
export function findUnrecognized(path: CommandPath, env: NodeJS.ProcessEnv): string[] {
  const known = new Set([
    ...OTHER_VARIABLES,
    ...(leafCommand(path).name === "watch" ? WATCH_VARIABLES : []),
    ...inheritedFlags(path).flatMap((flag) => {
      const [own, etcd] = variableNames(flag);
      return env[etcd] || flag.extension === true ? [own, etcd] : [own];
    }),
  ]);
  return Object.keys(env).filter(
    (name) =>
      [OWN_PREFIX, ETCD_PREFIX].some((prefix) => name.startsWith(prefix)) && !known.has(name),
  );
}

/** Explains which ETCDCTL_* variables have no effect although they match a flag. It never quotes a value. */
export function describeIgnored(path: CommandPath, env: NodeJS.ProcessEnv): string[] {
  return inheritedFlags(path).flatMap((flag) => {
    const [own, etcd] = variableNames(flag);
    const text = env[etcd];
    if (!text || text === env[own]) return [];
    if (env[own]) return `${etcd} is ignored, because ${own} takes precedence`;
    if (parseFlagValue(flag, text).error === undefined) return [];
    return `${etcd} is ignored, because it is not a valid value of --${flag.name}`;
  });
}
