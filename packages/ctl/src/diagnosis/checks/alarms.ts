/** Detects alarms, which block writes. Each member's status lists the alarms of the whole cluster. */
import { responsiveMembers, type ClusterState, type MemberState } from "../observations.ts";
import { type Check, CLUSTER, type Finding } from "../finding.ts";
import { freeSpaceSteps } from "./quota.ts";

const ALARM = /memberID:(\d+)\s+alarm:(\w+)/;

export const alarms: Check = { name: "alarms", isQuick: true, examine };

function examine(state: ClusterState): readonly Finding[] {
  const errorMessages = responsiveMembers(state).flatMap(([, { errors }]) => errors);
  const raised = new Map(
    errorMessages.flatMap((text) => {
      const [, id, kind] = ALARM.exec(text) ?? [];
      return id === undefined || kind === undefined ? [] : [[`${id} ${kind}`, { id, kind }]];
    }),
  );
  return [...raised.values()].map(({ id, kind }) => {
    const member = state.members.find((candidate) => candidate.id === BigInt(id));
    const where = member?.name ?? CLUSTER;
    return { where, severity: "critical", ...describeAlarm(kind, state, member) };
  });
}

function describeAlarm(
  kind: string,
  state: ClusterState,
  member: MemberState | undefined,
): Pick<Finding, "problem" | "next"> {
  if (kind === "NOSPACE") {
    const problem = "alarm NOSPACE: its database is full, so the cluster rejects writes";
    // etcd and Kvorum 0.1.0, which send no member details, do not clear the alarm automatically.
    const disarm = member?.about === undefined ? ["kvorumctl alarm disarm"] : [];
    return { problem, next: [...freeSpaceSteps(state), ...disarm] };
  }
  if (kind === "CORRUPT") {
    const problem = "alarm CORRUPT: its data differs from the other members' data";
    return { problem, next: ["find the member that differs: kvorumctl endpoint hashkv --cluster"] };
  }
  return { problem: `alarm ${kind}`, next: ["kvorumctl alarm list"] };
}
