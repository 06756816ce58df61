/** Asks a person before a new voter takes away the cluster's margin. Scripts are never asked. */
import { quorumOf } from "@kvorum/proto";
import { CtlError } from "../../ctl-error.ts";
import { plain } from "../../diagnosis/findings-text.ts";
import { ExitCode } from "../../exit-codes.ts";
import type { Host } from "../../host/host.ts";
import { hasPerson, isAgreed } from "../../host/confirm.ts";
import type { Session } from "../../session/session.ts";
import { ClusterView } from "./replacement/cluster-view.ts";
import { votesOf, type Votes } from "./replacement/plan.ts";

/** Says what a voter that does not run yet means for the others. Undefined if one of them may still fail. */
export function dangerOf({ voters, quorum, running }: Votes): string | undefined {
  const grown = voters + 1;
  const needed = quorumOf(grown);
  const counts = `${needed} of ${grown} members have to run`;
  if (running < needed) return `the cluster stops: ${counts}`;
  return running === needed && running > quorum ? `no other member may fail: ${counts}` : undefined;
}

/** Ends the command unless the person agrees. */
export async function confirmVoter(host: Host, session: Session, name: string): Promise<void> {
  if (!hasPerson(host)) return;
  const danger = dangerOf(votesOf(await new ClusterView(session).read()));
  if (danger === undefined) return;
  await session.checkWritable();
  host.err(`Until ${plain(name)} runs, ${danger}.\n`);
  host.err(
    "With --learner it comes without a vote, and member promote gives it one; --force does not ask.\n",
  );
  if (await isAgreed(host, "Add it with a vote now?")) return;
  throw new CtlError(ExitCode.interrupted, "no member was added");
}
