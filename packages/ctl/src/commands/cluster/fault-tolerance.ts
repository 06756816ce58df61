/** Tells how many voters can fail after a membership change. */
import { type MemberListResponse, quorumSize } from "@kvorum/proto";
import type { CommandContext } from "../../command.ts";
import type { Prober } from "../../diagnosis/prober.ts";
import type { Session } from "../../session/session.ts";
import { ClusterView, type MemberInfo } from "./replacement/cluster-view.ts";
import type { VoterCounts } from "./replacement/plan.ts";

type Voter = Pick<MemberInfo, "name" | "isLearner"> &
  Partial<Pick<MemberInfo, "isRunning" | "isServing">>;

/** A member that was not probed counts as running if it has ever started. */
export function countRunning(members: readonly Voter[]): VoterCounts {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const running = voters.filter(
    ({ name, isRunning, isServing }) => name !== "" && (isRunning ?? isServing ?? true),
  );
  return { voters: voters.length, quorum: quorumSize(voters.length), running: running.length };
}

/** Returns an empty string if the cluster can spare a voter. */
export function formatToleranceWarning({ voters, quorum, running }: VoterCounts): string {
  if (running > quorum) return "";
  const effect = running < quorum ? "will be unavailable" : "will tolerate no failure";
  const remedy =
    running < voters
      ? `start the ${voters - running} that ${voters - running === 1 ? "is" : "are"} not running`
      : "run at least three";
  return `Warning: the cluster ${effect}: quorum requires ${quorum} of ${voters} voters; ${remedy}\n`;
}

/** Under the name `etcdctl`, a membership change prints only what etcdctl prints. */
export const printsWarnings = ({ path }: CommandContext): boolean => path[0].isDropIn !== true;

/** Counts the voters in the response to a change, which has succeeded whatever the probes find. */
export async function countAfterChange(
  session: Session,
  list: MemberListResponse,
  prober?: Prober,
): Promise<VoterCounts> {
  const listed = countRunning(list.members);
  if (listed.running <= listed.quorum) return listed;
  const probed = countRunning(await new ClusterView(session, prober).inspect(list));
  // A quorum has just committed the change, so a lower count shows only that this host cannot reach the members.
  return probed.running < probed.quorum ? listed : probed;
}
