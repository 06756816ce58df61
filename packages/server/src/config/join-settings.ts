/**
 * Settings for `--join`. Flags saved by an earlier join apply unless the command line, environment or
 * configuration file overrides them.
 */
import { isJoinToken, parseJoinToken } from "../lib/join-token.ts";
import { ValueError } from "../lib/value-error.ts";
import { getDataDir } from "./data-dir.ts";
import type { Environment } from "./environment.ts";
import type { FlagSet } from "./flags/flag-set.ts";
import {
  applySavedFlags,
  type JoinedSettings,
  type ReadSavedFile,
  readJoined,
} from "./joined-settings.ts";

export interface JoinSettings {
  /** A join token, or client URLs of the cluster. */
  readonly source: string;
  /** The explicitly set flags, in flag syntax. The cluster determines the other flags. */
  readonly explicitFlags: ReadonlyMap<string, string>;
}

/** Flags that conflict with `--join`, because they also determine the member's cluster. */
const CONFLICTING_FLAGS = [
  "initial-cluster",
  "discovery-srv",
  "discovery-endpoints",
  "force-new-cluster",
];

/**
 * Returns the value of `--join` or `ETCD_JOIN`. Unlike other flags, it applies even when a configuration file is used.
 */
export function getJoinArgument(commandLine: FlagSet, env: Environment): string {
  return commandLine.get("join", "string") || (env["ETCD_JOIN"] ?? "");
}

/** Resolves `--join` and merges any saved flags into `flags`. Throws `ValueError`. */
export function resolveJoin(
  flags: FlagSet,
  commandLine: string,
  readSaved: ReadSavedFile,
): { readonly join: JoinSettings | undefined; readonly joined: JoinedSettings | undefined } {
  const source = commandLine || flags.get("join", "string");
  const token = isJoinToken(source) ? parseJoinToken(source) : undefined;
  if (token !== undefined && !flags.isSet("name")) flags.set("name", token.name);
  const dataDir = getDataDir(flags);
  const joined = readJoined(dataDir, readSaved);
  if (joined === undefined) {
    if (source === "") return { join: undefined, joined };
    checkNoConflictingFlags(flags);
    return { join: { source, explicitFlags: flags.rawValues }, joined };
  }
  if (source !== "" && joined.invitation !== (token?.invitation ?? "")) {
    throw new ValueError(
      `data directory ${dataDir} already has a member: start it without --join, ` +
        "or choose another directory with --data-dir",
    );
  }
  applySavedFlags(flags, joined, dataDir);
  return { join: undefined, joined };
}

function checkNoConflictingFlags(flags: FlagSet): void {
  const conflicting = CONFLICTING_FLAGS.find((name) => flags.isSet(name) && !flags.isDefault(name));
  if (conflicting !== undefined) {
    throw new ValueError(`--join and --${conflicting} are mutually exclusive`);
  }
}
