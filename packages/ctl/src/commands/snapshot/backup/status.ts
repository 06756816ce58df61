/** `backup status`: shows the archiver's report and any problems. */
import { BackupProgress, type BackupStatus } from "@kvorum/proto";
import type { Command } from "../../../command.ts";
import { SilentExit } from "../../../ctl-error.ts";
import { backupJson, formatAgo, formatLag } from "../../../diagnosis/backup-summary.ts";
import { archive, ENABLE_STEP, examineArchive } from "../../../diagnosis/checks/backups.ts";
import { CLUSTER, type Finding } from "../../../diagnosis/finding.ts";
import { diagnosisJson, diagnosisLines } from "../../../diagnosis/format-findings.ts";
import { ExitCode } from "../../../exit-codes.ts";
import { alignLines } from "../../../printers/columns.ts";
import { formatTime } from "../../../printers/wall-time.ts";
import { badArguments } from "../../shared/arguments.ts";
import { readBackupStatus } from "../read-backup-status.ts";
import { formatPoint } from "../result-listing.ts";

const NOT_ENABLED: Finding = {
  where: CLUSTER,
  severity: "warning",
  problem: "continuous backup is not enabled",
  next: [ENABLE_STEP],
};

function statusRows(status: BackupStatus, now: number): string[][] {
  const progress = status.progress ?? BackupProgress.create({});
  const { url, encrypted, gapsTotal, lastGap } = progress;
  if (!status.enabled && url === "") return [];
  const point = (revision: number, timeMs: number): string =>
    revision === 0 ? "none yet" : formatPoint(revision, timeMs);
  const time = (timeMs: number): string =>
    timeMs === 0 ? "never" : `${formatTime(timeMs)} (${formatAgo(timeMs, now)})`;
  const gap =
    lastGap && `, the last after ${formatPoint(lastGap.afterRevision, lastGap.afterTime)}`;
  return [
    ["Archiver", status.archiver || "none"],
    ["Archive", url === "" ? "-" : `${url} (${encrypted ? "encrypted" : "not encrypted"})`],
    ["Timeline", status.timeline || "-"],
    ["Restorable to", point(progress.restorableRevision, progress.restorableTime)],
    ["Lag", status.enabled ? formatLag(status.lagMs) : "-"],
    ["Last snapshot", point(progress.snapshotRevision, progress.snapshotTime)],
    ["Last verification", time(progress.verifiedTime)],
    ["Last replay", time(progress.replayedTime)],
    ["Gaps", gapsTotal === 0 ? "none" : `${gapsTotal}${gap ?? ""}`],
  ];
}

export const backupStatus: Command = async ({ args, session, print }) => {
  if (args.length > 0) throw badArguments("backup status takes no arguments");
  const status = await readBackupStatus(await session(), "continuous backup");
  const now = Date.now();
  const problems = status.enabled ? examineArchive(status, now) : [NOT_ENABLED];
  const findings = problems.map((finding) => ({ ...finding, check: archive.name }));
  const diagnosis = { findings, gaps: [] };
  const rows = statusRows(status, now);
  await print({
    kind: "listing",
    lines: (style) => [
      ...(rows.length === 0 ? [] : [...alignLines(rows, () => false), ""]),
      ...diagnosisLines(diagnosis, style),
    ],
    table: () => ({
      header: ["field", "value"],
      rows: [...rows, ...findings.map(({ problem }) => ["Needs attention", problem])],
    }),
    json: () => ({ ...backupJson(status), ...diagnosisJson(diagnosis) }),
  });
  if (findings.length > 0) throw new SilentExit(ExitCode.attention);
  return undefined;
};
