/** Learners that were added by `member add`, as `kvorumctl member replace` does, but have not started yet. */
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import type { Member } from "../../membership/member.ts";
import type { StateMachine } from "../apply/state-machine.ts";

type MembershipState = Pick<StateMachine, "cluster" | "invitations">;

function unstartedLearners({ cluster, invitations }: MembershipState): Member[] {
  const isInvited = (id: bigint): boolean =>
    invitations.all.some(({ memberId }) => memberId === id);
  return cluster
    .members()
    .filter(({ id, name, isLearner }) => isLearner && name === "" && !isInvited(id));
}

export function findUnstartedLearner(
  state: MembershipState,
  peerURLs: readonly string[],
): Member | undefined {
  return unstartedLearners(state).find((learner) => learner.peerURLs.join() === peerURLs.join());
}

/**
 * Runs `check` for a joining member. If the learner limit is reached, adds the unstarted learner's URL to the error.
 * The joining host may be that learner, started without the peer URL it was added with.
 */
export function withLearnerLimitHint(state: MembershipState, check: () => void): void {
  try {
    check();
  } catch (error) {
    const isFull = error instanceof EtcdError && error.is(EtcdErrors.tooManyLearners);
    const [waiting] = isFull ? unstartedLearners(state) : [];
    if (!isFull || waiting === undefined) throw error;
    const urls = waiting.peerURLs.join(",");
    const reason =
      `${error.message}: the cluster is waiting for the learner at ${urls}; ` +
      `if that is this machine, start it with --initial-advertise-peer-urls=${urls}`;
    throw new EtcdError(error.code, reason, { cause: error });
  }
}
