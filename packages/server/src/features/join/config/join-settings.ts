/**
 * Settings for `--join`. Flags saved by an earlier join apply unless the command line, environment or
 * configuration file overrides them.
 */
import { USED_DIRECTORY_ADVICE } from "../../../base/lib/join-refusals.ts";
import { ValueError } from "../../../base/lib/value-error.ts";
import { getDataDir } from "../../../config/data-dir.ts";
import type { FlagSet } from "../../../config/flags/flag-set.ts";
import type { JoinInput, JoinSource, ResolvedJoin } from "../../../config/join-step.ts";
import { type JoinLine, readJoinLine, STDIN } from "./join-source.ts";
import {
  applySavedFlags,
  type JoinedSettings,
  NO_MEMBER_ID,
  readJoined,
} from "../../../config/joined-settings.ts";
import type { ConfigNotice } from "../../../config/notice.ts";

/** Flags that conflict with `--join`, because they also determine the member's cluster. */
const CONFLICTING_FLAGS = [
  "initial-cluster",
  "discovery-srv",
  "discovery-endpoints",
  "force-new-cluster",
];

/** The shipped configuration file's values for a new cluster. A joining member follows its cluster instead. */
const SAMPLE_DEFAULTS = {
  "initial-cluster-state": "new",
  "auto-compaction-retention": "1h",
  "quota-backend-bytes": "2147483648",
};

/** Implements `JoinStep`. */
export function resolveJoin(flags: FlagSet, input: JoinInput): ResolvedJoin {
  const { source, hasConfigFile, readSaved } = input;
  const sampleValues = hasConfigFile && source !== undefined ? findSampleValues(flags) : {};
  const isNamed = flags.isSet("name");
  const isLocated = isNamed || flags.get("data-dir", "string") !== "";
  const read = (): JoinedSettings | undefined => {
    const saved = readJoined(getDataDir(flags), readSaved);
    // An unfinished `--auto-join` must not keep the host from joining by invitation.
    return source !== undefined && saved?.memberId === NO_MEMBER_ID ? undefined : saved;
  };
  const getExplicit = (): Pick<ResolvedJoin, "explicitFlags"> =>
    flags.get("auto-join", "bool") ? { explicitFlags: new Set(flags.setNames) } : {};
  const found = isLocated ? read() : undefined;
  // A member that has joined must not wait for input.
  const line = found !== undefined && source?.file === STDIN ? undefined : tryRead(input);
  const name = isLocated ? undefined : findName(line, input);
  if (name !== undefined) flags.set("name", name);
  const joined = found ?? read();
  if (joined !== undefined) {
    const dataDir = getDataDir(flags);
    const notices = checkLeftoverSource(joined, line, { dataDir, source });
    if (hasConfigFile) unsetValues(flags, joined.sampleValues ?? {});
    const explicit = getExplicit();
    applySavedFlags(flags, joined, dataDir);
    const hasId = joined.memberId !== NO_MEMBER_ID;
    return { join: undefined, joined: hasId ? joined : undefined, notices, ...explicit };
  }
  if (line instanceof ValueError) throw line;
  if (line === undefined || source === undefined) {
    return { join: undefined, joined, notices: [], ...getExplicit() };
  }
  unsetValues(flags, sampleValues);
  applyLine(flags, line);
  const { target } = line;
  const explicitFlags = flags.rawValues;
  const join = { source: target, file: source.file, explicitFlags, hasConfigFile, sampleValues };
  return { join, joined, notices: sampleNotices(sampleValues) };
}

/** Returns the error instead of throwing it, because a member that has joined does not need its token. */
function tryRead({ source, readFile }: JoinInput): JoinLine | ValueError | undefined {
  try {
    return source && readJoinLine(source, readFile);
  } catch (error) {
    if (error instanceof ValueError) return error;
    throw error;
  }
}

/** Returns the name that determines the default data directory, even if the token file is gone. */
function findName(line: JoinLine | ValueError | undefined, input: JoinInput): string | undefined {
  if (!(line instanceof ValueError)) return line?.flags.get("name") ?? line?.token?.name;
  const file = input.source?.file ?? "";
  if (file === "") return undefined;
  const directories = input
    .listWorkingDirectory()
    .filter((entry) => entry.endsWith(".etcd"))
    .filter((entry) => readJoined(entry, input.readSaved)?.joinFile === file);
  return directories.length === 1 ? directories[0]?.replace(/\.etcd$/, "") : undefined;
}

/** Another invitation is only a warning if it is for the same cluster and was not typed for this run. */
function checkLeftoverSource(
  joined: JoinedSettings,
  line: JoinLine | ValueError | undefined,
  { dataDir, source }: { readonly dataDir: string; readonly source: JoinSource | undefined },
): ConfigNotice[] {
  const isArgument = source?.isArgument === true;
  if (line instanceof ValueError && isArgument) throw line;
  if (line === undefined || line instanceof ValueError) {
    // Operators delete or empty a token file after the join.
    return source?.file === "" || source?.file === STDIN ? ignoredNotices(dataDir) : [];
  }
  const { token } = line;
  if (joined.invitation === (token?.invitation ?? "")) return [];
  if (token === undefined) {
    throw new ValueError(
      `data directory ${dataDir} already has a member: ${USED_DIRECTORY_ADVICE}`,
    );
  }
  if (token.clusterId !== BigInt(`0x${joined.clusterId}`)) {
    throw new ValueError(
      `data directory ${dataDir} belongs to another cluster, for example from before a restore ` +
        `(${joined.clusterId}, but the invitation is for ${token.clusterId.toString(16)}): ` +
        "move the directory aside, then join again",
    );
  }
  if (!isArgument) return ignoredNotices(dataDir);
  // A rescue keeps the cluster ID, so the member may still be one that must not start.
  throw new ValueError(
    `data directory ${dataDir} already has a member: move the directory aside to join as a new one, ` +
      `or start it without --join if kvorumctl member list still shows its ID, ${joined.memberId}`,
  );
}

function ignoredNotices(dataDir: string): ConfigNotice[] {
  const msg = "ignoring the invitation, because the data directory already has a member";
  const remedy = "to join as a new member, stop this one and move its data directory aside";
  return [{ level: "warn", msg, fields: { "data-dir": dataDir, remedy } }];
}

export function findSampleValues(flags: FlagSet): Record<string, string> {
  const sample = Object.entries(SAMPLE_DEFAULTS);
  return Object.fromEntries(sample.filter(([name, value]) => flags.getRaw(name) === value));
}

function sampleNotices(sampleValues: Readonly<Record<string, string>>): ConfigNotice[] {
  const keys = Object.keys(sampleValues);
  if (keys.length === 0) return [];
  const msg = "using the cluster's settings in place of the configuration file's sample values";
  return [{ level: "info", msg, fields: { keys } }];
}

function unsetValues(flags: FlagSet, values: Readonly<Record<string, string>>): void {
  for (const [name, value] of Object.entries(values)) {
    if (flags.getRaw(name) === value) flags.unset(name);
  }
}

function applyLine(flags: FlagSet, { token, flags: lineFlags }: JoinLine): void {
  for (const [name, value] of lineFlags) {
    if (flags.isSet(name)) continue;
    if (name === "data-dir" || name === "config-file") {
      throw new ValueError(`pass --${name} to kvorum itself, because a restart needs it too`);
    }
    flags.set(name, value);
  }
  if (token !== undefined && !flags.isSet("name")) flags.set("name", token.name);
  if (token?.peerUrls !== undefined && !flags.isSet("initial-advertise-peer-urls")) {
    flags.set("initial-advertise-peer-urls", token.peerUrls.join(","));
  }
  if (token?.isReadReplica === true && !flags.isSet("read-replica")) {
    flags.set("read-replica", "true");
  }
  const conflicting = CONFLICTING_FLAGS.find((name) => flags.isSet(name) && !flags.isDefault(name));
  if (conflicting !== undefined) {
    throw new ValueError(`--join and --${conflicting} are mutually exclusive`);
  }
  // Its value would override the saved one, and the member would try to bootstrap a cluster.
  if (flags.getRaw("initial-cluster-state") === "new") {
    throw new ValueError("--join and --initial-cluster-state=new are mutually exclusive");
  }
}
