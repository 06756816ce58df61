/** Detects unresponsive members, and reports how many more failures the cluster can tolerate. */
import { quorumSize } from "@kvorum/proto";
import { shellQuote } from "../../io/shell-quote.ts";
import { hexId } from "../../printers/table-data.ts";
import type { ClusterState, MemberState } from "../observations.ts";
import type { Check, Finding } from "../finding.ts";
import { findRejection } from "./rejected-members.ts";

export const membersDown: Check = {
  name: "down",
  isQuick: true,
  examine: (state) => state.members.flatMap((member) => examine(member, state)),
};

function examine(member: MemberState, state: ClusterState): Finding[] {
  const { id, name, status, hasStarted } = member;
  if ("value" in status || findRejection(member, state) !== undefined) return [];
  const finding = { where: name, severity: "critical" } as const;
  if (!hasStarted) {
    const next = [
      "if it is running, check its log: it is rejected if it was restored from another snapshot or uses an old disk",
      "otherwise start it with the settings that member add printed, or remove it:",
    ];
    const remove = `kvorumctl member remove ${hexId(id)}`;
    return [{ ...finding, problem: "was added and has not started yet", next: [...next, remove] }];
  }
  const { missing, advice } = status;
  if (advice !== undefined) {
    return [{ ...finding, problem: `cannot be queried: ${missing}`, next: [advice] }];
  }
  if (id === 0n) {
    const next = ["start the member at that address, or correct --endpoints"];
    return [{ ...finding, problem: `is not responding: ${missing}`, next }];
  }
  const tolerance = failureTolerance(state);
  const problem = `down: ${missing}${tolerance === 0 ? "; if one more fails, writes stop" : ""}`;
  const restart = `on its host: systemctl restart ${serviceName(state)}`;
  const replace = `if its data is lost: kvorumctl member replace ${shellQuote(name)}`;
  // A member cannot be replaced without quorum. The `leader` check gives the advice for that case.
  return [{ ...finding, problem, next: tolerance < 0 ? [restart] : [restart, replace] }];
}

/** Returns how many more voters can fail before quorum is lost. Negative if it is already lost. */
function failureTolerance({ members }: ClusterState): number {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const up = voters.filter(({ status }) => "value" in status).length;
  return up - quorumSize(voters.length);
}

/** Returns the service name, inferred from the members that respond. */
export function serviceName({ members }: ClusterState): string {
  const up = members.filter(({ status }) => "value" in status);
  const isEtcd = up.length > 0 && up.every(({ about }) => about === undefined);
  return isEtcd ? "etcd" : "kvorum";
}
