/** `status`: shows all members and any problems. */
import type { Command, CommandContext } from "../../command.ts";
import { badArguments, SilentExit } from "../../ctl-error.ts";
import { findBackupStatus } from "../../diagnosis/backup-members.ts";
import { backupJson, backupLine } from "../../diagnosis/backup-summary.ts";
import { type Collector, openCollector } from "../../diagnosis/collect.ts";
import type { ClusterState } from "../../diagnosis/observations.ts";
import { diagnosisJson, diagnosisLines } from "../../diagnosis/format-findings.ts";
import {
  ENGINE_HEADING,
  engineCell,
  HEADER,
  memberJson,
  memberLines,
  memberRows,
  rowCells,
} from "../../diagnosis/member-rows.ts";
import { QUICK_CHECKS, diagnose, type Diagnosis, isHealthy } from "../../diagnosis/diagnose.ts";
import type { Check } from "../../diagnosis/finding.ts";
import { withNotes } from "../../diagnosis/notes.ts";
import { countTolerated, formatTolerance } from "../../diagnosis/stop-safety.ts";
import { ExitCode } from "../../exit-codes.ts";
import type { Listing } from "../../report.ts";
import { skipChecks } from "../shared/skip-checks.ts";

function statusReport(state: ClusterState, checked: Diagnosis): Listing {
  const diagnosis = withNotes(checked, state);
  const rows = memberRows(state, diagnosis);
  const backup = findBackupStatus(state);
  const tolerated = countTolerated(state, checked);
  const otherFindings = diagnosis.findings.filter(({ where }) =>
    state.members.every(({ name }) => name !== where),
  );
  const notes = (diagnosis.notes ?? []).map(({ text }) => ({ where: "note", problem: text }));
  return {
    kind: "listing",
    lines: (style) => [
      ...memberLines(rows, state.now, style),
      "",
      ...(backup === undefined ? [] : [backupLine(backup, state.now)]),
      ...(tolerated === undefined ? [] : [formatTolerance(tolerated)]),
      ...diagnosisLines(diagnosis, style),
    ],
    table: () => ({
      header: [...HEADER, "needs attention", ENGINE_HEADING],
      rows: [
        ...rows.map((row) => {
          const memberFindings = diagnosis.findings.filter(
            ({ where }) => where === row.member.name,
          );
          return [
            ...rowCells(row, state.now),
            memberFindings.map(({ problem }) => problem).join("; "),
            engineCell(row),
          ];
        }),
        ...[...otherFindings, ...notes].map(({ where, problem }) => [
          where,
          ...HEADER.slice(1).map(() => "-"),
          problem,
          "-",
        ]),
      ],
    }),
    json: () => ({
      ...diagnosisJson(diagnosis),
      members: rows.map(memberJson),
      backup: backup && backupJson(backup),
      failureTolerance: tolerated ?? null,
    }),
  };
}

async function watch(context: CommandContext, checks: readonly Check[]): Promise<undefined> {
  const { FindingTracker, watchStatus } = await import("./watch-status.ts");
  const tracker = new FindingTracker();
  const style = await context.io.loadStyle("stdout");
  let collector: Collector | undefined;
  await watchStatus(context.io, async () => {
    collector ??= await openCollector(await context.session());
    const state = await collector.collect();
    const diagnosis = tracker.addStartTimes(diagnose(state, checks), state.now);
    return statusReport(state, diagnosis).lines(style);
  });
}

export const status: Command = async (context) => {
  const { args, flags, print } = context;
  if (args.length > 0) throw badArguments("status takes no arguments");
  const checks = skipChecks(context, QUICK_CHECKS);
  if (flags.bool("watch")) return watch(context, checks);
  const collector = await openCollector(await context.session());
  const state = await collector.addLargestPrefixes(await collector.collectWithRecords());
  const diagnosis = diagnose(state, checks);
  await print(statusReport(state, diagnosis));
  if (!isHealthy(diagnosis)) throw new SilentExit(ExitCode.attention);
  return undefined;
};
