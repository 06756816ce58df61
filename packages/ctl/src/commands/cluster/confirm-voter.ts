/** Prompts before adding a voter that would cost the cluster its fault tolerance. Scripts are never prompted. */
import { quorumSize } from "@kvorum/proto";
import { CtlError } from "../../ctl-error.ts";
import { sanitize } from "../../diagnosis/format-findings.ts";
import { ExitCode } from "../../exit-codes.ts";
import type { Io } from "../../io/io.ts";
import { isInteractive, promptYesNo } from "../../io/confirm.ts";
import type { Session } from "../../session/session.ts";
import { ClusterView } from "./replacement/cluster-view.ts";
import { countVoters, type VoterCounts } from "./replacement/plan.ts";

/** Describes the risk of adding a voter that has not started yet. Returns undefined if there is no new risk. */
export function describeQuorumRisk({ voters, quorum, running }: VoterCounts): string | undefined {
  const newVoterCount = voters + 1;
  const newQuorum = quorumSize(newVoterCount);
  const counts = `quorum requires ${newQuorum} of ${newVoterCount} members`;
  if (running < newQuorum) return `the cluster is unavailable: ${counts}`;
  return running === newQuorum && running > quorum
    ? `the cluster cannot tolerate a member failure: ${counts}`
    : undefined;
}

/** Throws if the user declines. */
export async function confirmVoter(io: Io, session: Session, name: string): Promise<void> {
  if (!isInteractive(io)) return;
  const risk = describeQuorumRisk(countVoters(await new ClusterView(session).read()));
  if (risk === undefined) return;
  await session.checkWritable();
  io.err(`Until ${sanitize(name)} starts, ${risk}.\n`);
  io.err(
    "Use --learner to add a non-voting member and member promote to make it a voter, or --force to skip this prompt.\n",
  );
  if (await promptYesNo(io, "Add it as a voter now?")) return;
  throw new CtlError(ExitCode.interrupted, "no member was added");
}
