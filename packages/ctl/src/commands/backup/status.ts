/** `backup status`: shows the archiver's report, and any problems with it or with the members that could take over. */
import { BackupProgress, BackupState, type BackupStatus } from "@kvorum/proto";
import { formatTime } from "@kvorum/proto/time";
import { findResumeStep } from "../../advice/resume-backup.ts";
import type { Command } from "../../command.ts";
import { badArguments, SilentExit } from "../../ctl-error.ts";
import { examineMembers, findBackupStatus, membersJson } from "../../diagnosis/backup-members.ts";
import { backupJson, formatAgo, formatLag } from "../../diagnosis/backup-summary.ts";
import {
  archive,
  ENABLE_STEP,
  examineArchive,
  formatDivergence,
} from "../../diagnosis/checks/backups.ts";
import { openCollector } from "../../diagnosis/collect.ts";
import { diagnose } from "../../diagnosis/diagnose.ts";
import { CLUSTER, type Finding, type Gap } from "../../diagnosis/finding.ts";
import { diagnosisJson, diagnosisLines } from "../../diagnosis/format-findings.ts";
import type { ClusterState, MemberState } from "../../diagnosis/observations.ts";
import { Prober } from "../../diagnosis/prober.ts";
import { ExitCode } from "../../exit-codes.ts";
import { alignLines } from "../../printers/columns.ts";
import type { Session } from "../../session/session.ts";
import { readBackupStatus } from "../shared/read-backup-status.ts";
import { formatPoint } from "../shared/result-listing.ts";

const NOT_ENABLED: Omit<Finding, "next"> = {
  where: CLUSTER,
  severity: "warning",
  problem: "continuous backup is not enabled",
};

/** In these states, the restorable point is only what an earlier report claimed. */
const UNCONFIRMED: ReadonlySet<BackupState> = new Set([
  BackupState.NO_QUORUM,
  BackupState.SILENT,
  BackupState.UNCHECKED,
]);

function statusRows(status: BackupStatus, now: number): string[][] {
  const progress = status.progress ?? BackupProgress.create({});
  const { url, encrypted, gapsTotal, lastGap } = progress;
  if (!status.enabled && url === "") return [];
  const point = (revision: number, timeMs: number): string =>
    revision === 0 ? "none yet" : formatPoint(revision, timeMs);
  const time = (timeMs: number): string =>
    timeMs === 0 ? "never" : `${formatTime(timeMs)} (${formatAgo(timeMs, now)})`;
  const gap =
    lastGap && lastGap.afterRevision > 0
      ? `, the last after ${formatPoint(lastGap.afterRevision, lastGap.afterTime)}`
      : "";
  const divergence = formatDivergence(status);
  const restorable = point(progress.restorableRevision, progress.restorableTime);
  return [
    ["Archiver", status.archiver || "none"],
    ["Archive", url === "" ? "-" : `${url} (${encrypted ? "encrypted" : "not encrypted"})`],
    ["Timeline", status.timeline || "-"],
    ...(divergence ? [["Diverged", `${time(status.divergedTime)}: ${divergence}`]] : []),
    ["Restorable to", UNCONFIRMED.has(status.state) ? `${restorable} (not confirmed)` : restorable],
    ["Lag", status.enabled ? formatLag(status.lagMs) : "-"],
    ["Last snapshot", point(progress.snapshotRevision, progress.snapshotTime)],
    ["Last verification", time(progress.verifiedTime)],
    ["Last replay", time(progress.replayedTime)],
    ["Gaps", gapsTotal === 0 ? "none" : `${gapsTotal}${gap}`],
  ];
}

/** Has every member repeat its checks of the archive, because the results in its details can be minutes old. */
async function collectBackupStates(session: Session): Promise<ClusterState> {
  const state = await (await openCollector(session)).collect();
  const prober = new Prober(session);
  const refresh = async (member: MemberState): Promise<MemberState> => {
    const { about, endpoint, status } = member;
    if ("missing" in status || about === undefined || !member.isReady) return member;
    const response = await prober.probe(endpoint, (client, options) =>
      client.backup.status(options),
    );
    if ("missing" in response) return { ...member, status: response };
    const backup = response.value.status;
    return { ...member, about: { ...about, ...(backup && { backup }) } };
  };
  return { ...state, members: await Promise.all(state.members.map(refresh)) };
}

function examine(state: ClusterState, status: BackupStatus): readonly (Finding | Gap)[] {
  if (!status.enabled) return [{ ...NOT_ENABLED, next: [findResumeStep(status) ?? ENABLE_STEP] }];
  return [...examineArchive(status, state.now), ...examineMembers(state, status, "warn")];
}

export const backupStatus: Command = async ({ args, session, print }) => {
  if (args.length > 0) throw badArguments("backup status takes no arguments");
  const openSession = await session();
  const first = await readBackupStatus(openSession, "continuous backup");
  const state = await collectBackupStates(openSession);
  const status = findBackupStatus(state) ?? first;
  const diagnosis = diagnose(state, [{ ...archive, examine: () => examine(state, status) }]);
  const { findings } = diagnosis;
  const rows = statusRows(status, state.now);
  await print({
    kind: "listing",
    lines: (style) => [
      ...(rows.length === 0 ? [] : [...alignLines(rows), ""]),
      ...diagnosisLines(diagnosis, style),
    ],
    table: () => ({
      header: ["field", "value"],
      rows: [...rows, ...findings.map(({ problem }) => ["Needs attention", problem])],
    }),
    json: () => ({
      ...backupJson(status),
      members: membersJson(state),
      ...diagnosisJson(diagnosis),
    }),
  });
  if (findings.length > 0) throw new SilentExit(ExitCode.attention);
};
