/**
 * Compares members that are still running without a quorum, and prints the recovery steps. Recovery cannot be done
 * remotely: a member must be stopped and restarted from its data directory as a single-member cluster.
 */
import { quorumSize } from "@kvorum/proto";
import type { ArchiveComparison } from "@kvorum/server/offline";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { CommandContext } from "../../command.ts";
import { badFeature, commandError, CtlError, SilentExit } from "../../ctl-error.ts";
import { findSplitBrain } from "../../diagnosis/checks/split-brain.ts";
import { openCollector, withEndpoints } from "../../diagnosis/collect.ts";
import { responsiveMembers, type ClusterState } from "../../diagnosis/observations.ts";
import { sanitize } from "../../diagnosis/format-findings.ts";
import { ExitCode } from "../../exit-codes.ts";
import { hexId } from "../../printers/table-data.ts";
import { readArchiveUrl } from "../shared/archive-flags.ts";
import { compareRunning } from "./archive.ts";
import { type SurvivingMember, rescueReport } from "./report.ts";
import { joinNames, formatSummary } from "./summary.ts";

/** Returns the responsive members, most up to date first (by last log term, then index), which etcd does not report. */
function runningMembers(state: ClusterState): readonly SurvivingMember[] {
  return responsiveMembers(state)
    .map(([member, status]) => ({
      name: member.name,
      term: member.about?.lastLogTerm,
      lastIndex: member.about?.lastLogIndex,
      appliedIndex: status.raftAppliedIndex,
      revision: status.header?.revision ?? 0,
      writtenMs: member.about?.lastWriteMs,
      endpoint: member.endpoint,
      dataDir: member.about?.dataDir,
      isReadReplica: member.isReadReplica || undefined,
    }))
    .toSorted((a, b) => (b.term ?? 0) - (a.term ?? 0) || (b.lastIndex ?? 0) - (a.lastIndex ?? 0));
}

function checkRecoveryApplies(state: ClusterState, running: readonly SurvivingMember[]): void {
  if (running.length === 0) throw new CtlError(ExitCode.badConnection, "no member is responding");
  const status = kvorumctl("status", [], {
    endpoints: running.map(({ endpoint }) => endpoint).join(),
  });
  // Fenced members have no leader either, but rescuing one of them would create yet another cluster.
  const split = findSplitBrain(state);
  if (split !== undefined) {
    throw commandError(`${sanitize(split.problem)}: see "${status}"`);
  }
  const [, follower] = responsiveMembers(state).find(([, { leader }]) => leader !== 0n) ?? [];
  if (follower !== undefined) {
    const leader = state.members.find(({ id }) => id === follower.leader);
    throw commandError(
      `the cluster still has a quorum, led by ${sanitize(leader?.name ?? "another member")}: see "${status}"`,
    );
  }
  const unsupported = running.find(({ term }) => term === undefined);
  if (unsupported === undefined) return;
  throw badFeature(
    `${sanitize(unsupported.name)} does not report its last log entry: stop all members and pass their data directories; ` +
      "for etcd members, use --force-new-cluster instead",
  );
}

function formatRecoverySteps(
  [newest, ...others]: readonly SurvivingMember[],
  { state }: ArchiveComparison,
  from: string,
): readonly string[] {
  if (newest === undefined) return [];
  const names = [newest, ...others].map(({ name }) => name);
  return [
    "",
    "Nothing was changed, because running members cannot be recovered remotely.",
    `1. Stop ${joinNames(names)}.`,
    `2. On the host of ${sanitize(newest.name)}:`,
    `     ${kvorumctl("cluster rescue", [newest.dataDir ?? "DATA_DIRECTORY"], { from: from || undefined }).standalone()}`,
    ...(state === "ahead" ? ["   That command also recovers the archived writes."] : []),
  ];
}

export async function rescueEndpoints(
  context: CommandContext,
  endpoints: readonly string[],
): Promise<undefined> {
  const session = withEndpoints(await context.session(), endpoints);
  const state = await (await openCollector(session)).collect();
  const running = runningMembers(state);
  checkRecoveryApplies(state, running);
  const [newest] = running;
  const voters = state.members.filter(({ isLearner }) => !isLearner);
  const lost = voters.filter(({ status }) => "missing" in status).map(({ name }) => name);
  const mayLackWrites = lost.length >= quorumSize(voters.length);
  const [member, status] = responsiveMembers(state).find(
    ([{ endpoint }]) => endpoint === newest!.endpoint,
  )!;
  const archive = await compareRunning(context, {
    revision: newest!.revision,
    clusterId: hexId(status.header?.clusterId ?? 0n),
    backup: member.about?.backup,
  });
  const absentReplicas = state.members
    .filter(({ isReadReplica, status }) => isReadReplica && "missing" in status)
    .map(({ name }) => name);
  const summary = formatSummary({ newest: newest!, lost, mayLackWrites, absentReplicas, archive });
  const report = {
    survivors: running,
    lost,
    remarks: [...summary, ...formatRecoverySteps(running, archive, readArchiveUrl(context))],
    details: { mayLackWrites, archive, rescued: false },
  };
  await context.print(rescueReport(report, Date.now()));
  throw new SilentExit(ExitCode.attention);
}
