/**
 * Settings for `--join`. Flags saved by an earlier join apply unless the command line, environment or
 * configuration file overrides them.
 */
import { isJoinToken, parseJoinToken } from "../lib/join-token.ts";
import { ValueError } from "../lib/value-error.ts";
import { dataDirOf } from "./data-dir.ts";
import type { Environment } from "./environment.ts";
import type { FlagSet } from "./flags/flag-set.ts";
import {
  applySavedFlags,
  type JoinedSettings,
  type ReadSaved,
  readJoined,
} from "./joined-settings.ts";

export interface JoinSettings {
  /** A join token, or client URLs of the cluster. */
  readonly from: string;
  /** The explicitly set flags, in flag syntax. The cluster determines the other flags. */
  readonly given: ReadonlyMap<string, string>;
}

/** Flags that conflict with `--join`, because they also determine the member's cluster. */
const CONFLICTING_FLAGS = [
  "initial-cluster",
  "discovery-srv",
  "discovery-endpoints",
  "force-new-cluster",
];

/**
 * Returns the value of `--join` or `ETCD_JOIN`. It applies even with a configuration file, which replaces all other
 * flags.
 */
export function joinText(commandLine: FlagSet, env: Environment): string {
  return commandLine.get("join", "string") || (env["ETCD_JOIN"] ?? "");
}

/** Resolves `--join` and merges any saved flags into `flags`. Throws `ValueError`. */
export function resolveJoin(
  flags: FlagSet,
  commandLine: string,
  readSaved: ReadSaved,
): { readonly join: JoinSettings | undefined; readonly joined: JoinedSettings | undefined } {
  const from = commandLine || flags.get("join", "string");
  const token = isJoinToken(from) ? parseJoinToken(from) : undefined;
  if (token !== undefined && !flags.isSet("name")) flags.set("name", token.name);
  const dataDir = dataDirOf(flags);
  const joined = readJoined(dataDir, readSaved);
  if (joined === undefined) {
    if (from === "") return { join: undefined, joined };
    checkNoConflictingFlags(flags);
    return { join: { from, given: flags.texts }, joined };
  }
  if (from !== "" && joined.invitation !== (token?.invitation ?? "")) {
    throw new ValueError(
      `data directory ${dataDir} already has a member: start it without --join, ` +
        "or choose another directory with --data-dir",
    );
  }
  applySavedFlags(flags, joined, dataDir);
  return { join: undefined, joined };
}

function checkNoConflictingFlags(flags: FlagSet): void {
  const other = CONFLICTING_FLAGS.find((name) => flags.isSet(name) && !flags.isDefault(name));
  if (other !== undefined) throw new ValueError(`--join and --${other} are mutually exclusive`);
}
