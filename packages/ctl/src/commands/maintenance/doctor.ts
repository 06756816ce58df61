/** `doctor`: runs all checks that a client can perform. */
import type { Command } from "../../command.ts";
import { badArguments, SilentExit } from "../../ctl-error.ts";
import type { ClusterState } from "../../diagnosis/observations.ts";
import { diagnosisJson, diagnosisLines, roundTripLines } from "../../diagnosis/format-findings.ts";
import { CHECKS, diagnose, type Diagnosis, isHealthy } from "../../diagnosis/diagnose.ts";
import { withNotes } from "../../diagnosis/notes.ts";
import { reportRoundTrips } from "../../diagnosis/round-trips.ts";
import { ExitCode } from "../../exit-codes.ts";
import { openSpinner } from "../../io/progress.ts";
import { openCollector } from "../../diagnosis/collect.ts";
import { skipChecks } from "../shared/skip-checks.ts";

/**
 * Records a gap (checks that could not run) for each unresponsive member. Such a member has a finding for being down,
 * but no other check ran on it.
 */
function addUnresponsiveGaps(diagnosis: Diagnosis, { members }: ClusterState): Diagnosis {
  const unresponsive = members.flatMap(({ name, status }) =>
    "missing" in status ? [{ where: name, reason: status.missing, check: "everything else" }] : [],
  );
  return { ...diagnosis, gaps: [...diagnosis.gaps, ...unresponsive] };
}

export const doctor: Command = async (context) => {
  const { args, io } = context;
  if (args.length > 0) throw badArguments("doctor takes no arguments");
  const checks = skipChecks(context, CHECKS);
  const collector = await openCollector(await context.session());
  let state: ClusterState;
  {
    using _spinner = await openSpinner(io, "checking the members");
    const waitsForHash = checks.some(({ name }) => name === "hashes");
    state = await collector.addLargestPrefixes(await collector.collectDeep(waitsForHash));
  }
  const diagnosis = addUnresponsiveGaps(withNotes(diagnose(state, checks), state), state);
  const roundTrips = reportRoundTrips(state);
  await context.print({
    kind: "listing",
    lines: (style) => [
      ...diagnosisLines(diagnosis, style),
      ...(roundTrips === undefined ? [] : roundTripLines(roundTrips)),
    ],
    table: () => ({
      header: ["where", "severity", "check", "problem"],
      rows: diagnosis.findings.map((finding) => [
        finding.where,
        finding.severity,
        finding.check,
        finding.problem,
      ]),
    }),
    json: () => ({ ...diagnosisJson(diagnosis), ...(roundTrips && { roundTrips }) }),
  });
  if (!isHealthy(diagnosis)) throw new SilentExit(ExitCode.attention);
};
