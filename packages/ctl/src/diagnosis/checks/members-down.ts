/** Members that do not answer, and how many more the cluster can lose. */
import { quorumOf } from "@kvorum/proto";
import { shellWord } from "../../host/shell-word.ts";
import { hexId } from "../../printers/rows.ts";
import type { ClusterFacts, MemberFacts } from "../observations.ts";
import type { Check, Finding } from "../finding.ts";
import { refusalOf } from "./rejected-members.ts";

export const membersDown: Check = {
  name: "down",
  isQuick: true,
  examine: (facts) => facts.members.flatMap((member) => examine(member, facts)),
};

function examine(member: MemberFacts, facts: ClusterFacts): Finding[] {
  const { id, name, status, hasStarted } = member;
  if ("value" in status || refusalOf(member, facts) !== undefined) return [];
  const finding = { where: name, severity: "critical" } as const;
  if (!hasStarted) {
    const next = [
      "if it is running, see its log: after a restore from another snapshot, or on an old disk, it is refused",
      "otherwise start it with the settings that member add printed, or take it out:",
    ];
    const remove = `kvorumctl member remove ${hexId(id)}`;
    return [{ ...finding, problem: "was added and has not started yet", next: [...next, remove] }];
  }
  const { missing, advice } = status;
  if (advice !== undefined) {
    return [{ ...finding, problem: `cannot be asked: ${missing}`, next: [advice] }];
  }
  if (id === 0n) {
    const next = ["start the member there, or give the right --endpoints"];
    return [{ ...finding, problem: `does not answer: ${missing}`, next }];
  }
  const spare = spareOf(facts);
  const problem = `down: ${missing}${spare === 0 ? "; if one more fails, writes stop" : ""}`;
  const restart = `on its machine: systemctl restart ${program(facts)}`;
  const replace = `if its data is lost: kvorumctl member replace ${shellWord(name)}`;
  // Without a quorum, nobody can be replaced; the check `leader` says what helps.
  return [{ ...finding, problem, next: spare < 0 ? [restart] : [restart, replace] }];
}

/** How many more voters may fail before writes stop. Negative if they have stopped. */
function spareOf({ members }: ClusterFacts): number {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const up = voters.filter(({ status }) => "value" in status).length;
  return up - quorumOf(voters.length);
}

/** The name of the service, from the members that answer. */
export function program({ members }: ClusterFacts): string {
  const up = members.filter(({ status }) => "value" in status);
  const isEtcd = up.length > 0 && up.every(({ about }) => about === undefined);
  return isEtcd ? "etcd" : "kvorum";
}
