/**
 * Compares members that are still running without a quorum. They cannot be recovered remotely: one must be
 * stopped and restarted as a single-member cluster from its data directory. This prints the commands to run
 * on their hosts.
 */
import { quorumOf } from "@kvorum/proto";
import type { CommandContext } from "../../../command.ts";
import { CtlError, SilentExit } from "../../../ctl-error.ts";
import { Collector } from "../../../diagnosis/collect.ts";
import { answering, type ClusterFacts } from "../../../diagnosis/observations.ts";
import { plain } from "../../../diagnosis/findings-text.ts";
import { ExitCode } from "../../../exit-codes.ts";
import { shellWord } from "../../../host/shell-word.ts";
import { tlsOptions } from "../../../connection/client-options.ts";
import type { Session } from "../../../session/session.ts";
import { type LeftMember, remainsReport } from "./report.ts";
import { listed, verdictLines } from "./verdict.ts";

/** Returns the session with the given endpoints instead of `--endpoints`. */
function sessionAt(session: Session, endpoints: readonly string[]): Session {
  return {
    ...session,
    endpoints,
    another: (more) => session.another({ endpoints, ...more }),
  };
}

/**
 * Returns the most up-to-date member first, by Raft's rule. Older releases do not report their last log
 * entry.
 */
function runningMembers(facts: ClusterFacts): readonly LeftMember[] {
  return answering(facts)
    .map(([member, status]) => ({
      name: member.name,
      term: member.about?.lastLogTerm,
      lastIndex: member.about?.lastLogIndex,
      appliedIndex: status.raftAppliedIndex,
      revision: status.header?.revision ?? 0,
      writtenMs: member.about?.lastWriteMs,
      endpoint: member.endpoint,
      dataDir: member.about?.dataDir,
    }))
    .toSorted((a, b) => (b.term ?? 0) - (a.term ?? 0) || (b.lastIndex ?? 0) - (a.lastIndex ?? 0));
}

function refuseWorking(facts: ClusterFacts, running: readonly LeftMember[]): void {
  if (running.length === 0) throw new CtlError(ExitCode.badConnection, "no member is responding");
  const [, follower] = answering(facts).find(([, { leader }]) => leader !== 0n) ?? [];
  if (follower !== undefined) {
    const leader = facts.members.find(({ id }) => id === follower.leader);
    throw new CtlError(
      ExitCode.error,
      `the cluster still has a quorum, led by ${plain(leader?.name ?? "another member")}: see "kvorumctl status"`,
    );
  }
  const silent = running.find(({ term }) => term === undefined);
  if (silent === undefined) return;
  throw new CtlError(
    ExitCode.badFeature,
    `${plain(silent.name)} does not report its last log entry: stop all members and pass their data directories; ` +
      "for etcd members, use --force-new-cluster instead",
  );
}

function steps([newest, ...others]: readonly LeftMember[]): readonly string[] {
  if (newest === undefined) return [];
  const names = [newest, ...others].map(({ name }) => name);
  return [
    "",
    "Nothing was changed, because running members cannot be recovered remotely.",
    `1. Stop ${listed(names)}.`,
    `2. On the host of ${plain(newest.name)}:`,
    `     kvorumctl cluster rescue ${shellWord(newest.dataDir ?? "DATA_DIRECTORY")}`,
  ];
}

export async function rescueHosts(
  context: CommandContext,
  endpoints: readonly string[],
): Promise<undefined> {
  const session = sessionAt(await context.session(), endpoints);
  const facts = await new Collector(session, await tlsOptions(session.flags)).collect();
  const running = runningMembers(facts);
  refuseWorking(facts, running);
  const [newest] = running;
  const voters = facts.members.filter(({ isLearner }) => !isLearner);
  const lost = voters.filter(({ status }) => "missing" in status).map(({ name }) => name);
  const mayLackWrites = lost.length >= quorumOf(voters.length);
  const verdict = newest && verdictLines({ newest, lost, mayLackWrites });
  const report = {
    left: running,
    lost,
    remarks: [...(verdict ?? []), ...steps(running)],
    facts: { mayLackWrites, rescued: false },
  };
  await context.print(remainsReport(report, Date.now()));
  throw new SilentExit(ExitCode.attention);
}
