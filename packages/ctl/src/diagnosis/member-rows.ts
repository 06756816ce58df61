/** Formats the members of a cluster as a table. */
import { humanizeBytes } from "../go/humanize.ts";
import type { Style } from "../io/style.ts";
import { alignCells, COLUMN_GAP, measureColumns } from "../printers/columns.ts";
import { truncate } from "../printers/display-width.ts";
import { formatAge } from "../printers/format-age.ts";
import { applyLagByMember } from "./checks/membership.ts";
import { type ClusterState, type MemberState, formatRelease, valueOf } from "./observations.ts";
import { sanitize } from "./format-findings.ts";
import { isInOtherCluster, isPresumedRunning } from "./liveness.ts";
import { processStartTime } from "./metrics.ts";
import type { Diagnosis } from "./diagnose.ts";

export interface MemberRow {
  readonly member: MemberState;
  readonly role: "leader" | "follower" | "learner" | "replica" | undefined;
  /** "unknown" if the member is running but could not be queried. */
  readonly health: "ok" | "attention" | "no leader" | "down" | "unknown";
  /** The number of log entries that the member has yet to apply. */
  readonly behind: number | undefined;
  readonly release: string | undefined;
  readonly storageEngine: string | undefined;
  /** The process start time in Unix milliseconds. */
  readonly upSince: number | undefined;
}

export const HEADER: readonly string[] = [
  "member",
  "role",
  "health",
  "behind",
  "size",
  "version",
  "up",
];
/** The last column of every table, because scripts select the others by position. */
export const ENGINE_HEADING = "engine";

export function memberRows(state: ClusterState, { findings }: Diagnosis): readonly MemberRow[] {
  const behind = applyLagByMember(state);
  const withFindings = new Set(findings.map(({ where }) => where));
  return state.members.map((member) => ({
    member,
    role: getRole(member),
    health: getHealth(member, state, withFindings.has(member.name)),
    behind: behind.get(member.id),
    release: formatRelease(member),
    storageEngine: member.about && (member.about.storageEngine ?? "leveldb"),
    upSince: processStartTime(valueOf(member.metrics)),
  }));
}

function getRole({ id, isLearner, isReadReplica, status }: MemberState): MemberRow["role"] {
  if (isReadReplica) return "replica";
  if (isLearner) return "learner";
  if ("missing" in status) return undefined;
  return status.value.leader === id ? "leader" : "follower";
}

function getHealth(
  member: MemberState,
  state: ClusterState,
  hasFinding: boolean,
): MemberRow["health"] {
  const { status } = member;
  if ("missing" in status) {
    return isPresumedRunning(member, state) || isInOtherCluster(member, state) ? "unknown" : "down";
  }
  if (status.value.leader === 0n) return "no leader";
  return hasFinding ? "attention" : "ok";
}

export function rowCells(row: MemberRow, now: number): readonly string[] {
  const { member, role = "-", health, behind, release = "-", upSince } = row;
  const status = valueOf(member.status);
  return [
    sanitize(member.name),
    role,
    health,
    behind?.toLocaleString("en") ?? "-",
    status === undefined ? "-" : humanizeBytes(status.dbSize),
    sanitize(release),
    upSince === undefined ? "-" : formatAge(upSince, now),
  ];
}

export function engineCell({ storageEngine = "-" }: MemberRow): string {
  return sanitize(storageEngine);
}

/** Names are truncated to fit this width, which excludes the engine. */
const COLUMNS = 80;
const NUMERIC_COLUMNS = new Set(["behind", "size", "up"]);

export function memberLines(
  rows: readonly MemberRow[],
  now: number,
  { good, bad, strong }: Style,
): readonly string[] {
  const cells = [
    [...HEADER, ENGINE_HEADING].map((name) => name.toUpperCase()),
    ...rows.map((row) => [...rowCells(row, now), engineCell(row)]),
  ];
  const others = measureColumns(cells).slice(1, -1);
  const nameWidth = others.reduce((left, width) => left - width - COLUMN_GAP.length, COLUMNS);
  const fitted = cells.map(([name = "", ...more]) => [truncate(name, nameWidth), ...more]);
  const styles = [strong, ...rows.map(({ health }) => (health === "ok" ? good : bad))];
  return alignCells(fitted, (column) => NUMERIC_COLUMNS.has(HEADER[column] ?? "")).map((row, i) => {
    const applyStyle = (text: string, column: number): string =>
      i === 0 || HEADER[column] === "health" ? (styles[i]?.(text) ?? text) : text;
    return row.map(applyStyle).join(COLUMN_GAP);
  });
}

export function memberJson(row: MemberRow): Readonly<Record<string, unknown>> {
  const { member, upSince, release, ...rest } = row;
  const status = valueOf(member.status);
  return {
    name: member.name,
    id: member.id.toString(16),
    endpoint: member.endpoint,
    role: rest.role,
    health: rest.health,
    behind: rest.behind,
    size: status?.dbSize,
    sizeInUse: status?.dbSizeInUse,
    revision: status?.header?.revision,
    version: release,
    storageEngine: rest.storageEngine,
    upSince: upSince === undefined ? undefined : new Date(upSince).toISOString(),
  };
}
