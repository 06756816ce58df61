import { Violation } from "./commit-record.ts";
import type { SimMember } from "./sim-member.ts";

/** Checks that Raft's voters and learners match the membership records, and that no read replica votes. */
export function checkConfiguration({ member, name }: SimMember): void {
  if (member === undefined) return;
  const { voters, learners } = member.core.node.status().config;
  const raftConfig = [...voters.incoming].map((id) => `${id} voter`);
  for (const id of learners) raftConfig.push(`${id} learner`);
  const membership = member.core.members.map(
    ({ id, isLearner, isReadReplica }) =>
      `${id} ${isLearner || isReadReplica ? "learner" : "voter"}`,
  );
  if (raftConfig.sort().join() !== membership.sort().join() || voters.outgoing.size > 0) {
    throw new Violation(`${name} counts [${raftConfig.join()}], knows [${membership.join()}]`);
  }
}
