/** Prompts before adding a voter that would cost the cluster its fault tolerance. Scripts are never prompted. */
import { quorumOf } from "@kvorum/proto";
import { CtlError } from "../../ctl-error.ts";
import { sanitize } from "../../diagnosis/findings-text.ts";
import { ExitCode } from "../../exit-codes.ts";
import type { Host } from "../../host/host.ts";
import { isInteractive, promptYesNo } from "../../host/confirm.ts";
import type { Session } from "../../session/session.ts";
import { ClusterView } from "./replacement/cluster-view.ts";
import { countVoters, type VoterCounts } from "./replacement/plan.ts";

/** Describes the risk of adding a voter that has not started yet. Returns undefined if there is no new risk. */
export function describeQuorumRisk({ voters, quorum, running }: VoterCounts): string | undefined {
  const newVoterCount = voters + 1;
  const needed = quorumOf(newVoterCount);
  const counts = `quorum requires ${needed} of ${newVoterCount} members`;
  if (running < needed) return `the cluster is unavailable: ${counts}`;
  return running === needed && running > quorum
    ? `the cluster cannot tolerate a member failure: ${counts}`
    : undefined;
}

/** Throws if the user declines. */
export async function confirmVoter(host: Host, session: Session, name: string): Promise<void> {
  if (!isInteractive(host)) return;
  const risk = describeQuorumRisk(countVoters(await new ClusterView(session).read()));
  if (risk === undefined) return;
  await session.checkWritable();
  host.err(`Until ${sanitize(name)} starts, ${risk}.\n`);
  host.err(
    "Use --learner to add a non-voting member and member promote to make it a voter, or --force to skip this prompt.\n",
  );
  if (await promptYesNo(host, "Add it as a voter now?")) return;
  throw new CtlError(ExitCode.interrupted, "no member was added");
}
