/** Chooses how Kvorum takes over a cluster, and estimates the downtime. */
import {
  type EtcdUsage,
  findEtcdConversionProblem,
  findEtcdVersionProblem,
  findFirstEtcdRelease,
  getConvertibleMinor,
  hasEtcdBehavior,
} from "@kvorum/proto";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { listEtcdMembers } from "../../diagnosis/checks/migration.ts";
import { type ClusterState, valueOf } from "../../diagnosis/observations.ts";
import { overSsh } from "./next-commands.ts";

export interface Route {
  readonly kind: "rolling" | "stopped" | "snapshot";
  /** Null for a snapshot, whose downtime depends on the operator. */
  readonly downtimeSeconds: number | null;
  /** Why no conversion in place is possible, with the remedy. */
  readonly problems: readonly string[];
  /** Why the members must stop together. */
  readonly reason?: string;
}

/** Covers stopping etcd, starting Kvorum and an election. */
const RESTART_SECONDS = 10;
const SECONDS_PER_BYTE = 15 / 1e9;

function explainStop(version: string, usage: EtcdUsage): string {
  const first = findFirstEtcdRelease(version, "voter", usage);
  const condition = hasEtcdBehavior(version, "plain") ? " while auth is enabled" : "";
  const alternative = first === undefined ? "" : ` (${first} or later would need no stop)`;
  return `Kvorum cannot vote beside etcd ${version}${condition}${alternative}`;
}

export function chooseRoute(state: ClusterState, usage: EtcdUsage): Route {
  const statuses = listEtcdMembers(state).map(({ status }) => valueOf(status)!);
  const versions = [...new Set(statuses.map(({ version }) => version))];
  // A single member has no peer to disagree with, whatever its patch release.
  const compared = state.members.length > 1 ? versions : [];
  const problems = versions
    .filter((version) => compared.length > 0 || getConvertibleMinor(version) === undefined)
    .flatMap((version) => findEtcdConversionProblem(version) ?? []);
  if (problems.length > 0) return { kind: "snapshot", downtimeSeconds: null, problems };
  const bytes = Math.max(...statuses.map(({ dbSize, dbSizeInUse }) => dbSizeInUse || dbSize));
  const seconds = RESTART_SECONDS + Math.round(bytes * SECONDS_PER_BYTE);
  const older = compared.find((version) => findEtcdVersionProblem(version, "voter", usage));
  if (older !== undefined) {
    return {
      kind: "stopped",
      downtimeSeconds: seconds,
      problems,
      reason: explainStop(older, usage),
    };
  }
  const voters = state.members.filter(({ isLearner }) => !isLearner).length;
  return { kind: "rolling", downtimeSeconds: voters < 3 ? voters * seconds : 0, problems };
}

export function routeSteps({ kind, downtimeSeconds, reason }: Route): string[] {
  const together = { "all-at-once": kind === "stopped" };
  const hasDowntime = downtimeSeconds !== 0;
  const roll = kvorumctl("cluster roll", [], { ...together, "allow-downtime": hasDowntime });
  const how = kind === "stopped" ? "all members together" : "one member at a time";
  return [
    `Route: ${how}, ${hasDowntime ? `with about ${downtimeSeconds} s of downtime` : "without downtime"}.`,
    ...(reason === undefined ? [] : [`${reason}.`]),
    "On systemd hosts, run these commands, and the last one once you are sure to stay:",
    `  ${kvorumctl("snapshot save", ["before.db"])}`,
    `  ${kvorumctl("cluster exec").running(overSsh(kvorumctl("migrate switch", [], { ...together, "dry-run": true })))}`,
    `  ${roll.running(overSsh(kvorumctl("migrate switch", [], together)))}`,
    `  ${kvorumctl("migrate finalize")}`,
    "Elsewhere, run this with etcd's flags on each host, and then without --dry-run in place of etcd:",
    `  kvorum --adopt-etcd-data${kind === "stopped" ? " --adopt-all-at-once" : ""} --dry-run`,
  ];
}
