/** Prompts before adding a voter that would cost the cluster its fault tolerance. Scripts are never prompted. */
import { quorumOf } from "@kvorum/proto";
import { CtlError } from "../../ctl-error.ts";
import { plain } from "../../diagnosis/findings-text.ts";
import { ExitCode } from "../../exit-codes.ts";
import type { Host } from "../../host/host.ts";
import { hasPerson, isAgreed } from "../../host/confirm.ts";
import type { Session } from "../../session/session.ts";
import { ClusterView } from "./replacement/cluster-view.ts";
import { votesOf, type Votes } from "./replacement/plan.ts";

/** Describes the risk of adding a voter that has not started yet. Returns undefined if there is no new risk. */
export function dangerOf({ voters, quorum, running }: Votes): string | undefined {
  const grown = voters + 1;
  const needed = quorumOf(grown);
  const counts = `quorum requires ${needed} of ${grown} members`;
  if (running < needed) return `the cluster is unavailable: ${counts}`;
  return running === needed && running > quorum
    ? `the cluster cannot tolerate a member failure: ${counts}`
    : undefined;
}

/** Terminates the command if the user declines. */
export async function confirmVoter(host: Host, session: Session, name: string): Promise<void> {
  if (!hasPerson(host)) return;
  const danger = dangerOf(votesOf(await new ClusterView(session).read()));
  if (danger === undefined) return;
  await session.checkWritable();
  host.err(`Until ${plain(name)} starts, ${danger}.\n`);
  host.err(
    "Use --learner to add a non-voting member and member promote to make it a voter, or --force to skip this prompt.\n",
  );
  if (await isAgreed(host, "Add it as a voter now?")) return;
  throw new CtlError(ExitCode.interrupted, "no member was added");
}
