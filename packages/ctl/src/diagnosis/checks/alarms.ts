/** Detects alarms, which block writes. Each member's status lists the alarms of the whole cluster. */
import { answering, type ClusterFacts, type MemberFacts } from "../observations.ts";
import { type Check, CLUSTER, type Finding } from "../finding.ts";
import { makeRoom } from "./quota.ts";

const ALARM = /memberID:(\d+)\s+alarm:(\w+)/;

export const alarms: Check = { name: "alarms", isQuick: true, examine };

function examine(facts: ClusterFacts): readonly Finding[] {
  const texts = answering(facts).flatMap(([, { errors }]) => errors);
  const raised = new Map(
    texts.flatMap((text) => {
      const [, id, kind] = ALARM.exec(text) ?? [];
      return id === undefined || kind === undefined ? [] : [[`${id} ${kind}`, { id, kind }]];
    }),
  );
  return [...raised.values()].map(({ id, kind }) => {
    const member = facts.members.find((one) => one.id === BigInt(id));
    const where = member?.name ?? CLUSTER;
    return { where, severity: "critical", ...about(kind, facts, member) };
  });
}

function about(
  kind: string,
  facts: ClusterFacts,
  member: MemberFacts | undefined,
): Pick<Finding, "problem" | "next"> {
  if (kind === "NOSPACE") {
    const problem = "alarm NOSPACE: its database is full, so the cluster rejects writes";
    // etcd and the first Kvorum release, neither of which sends `about`, do not clear the alarm
    // automatically.
    const disarm = member?.about === undefined ? ["kvorumctl alarm disarm"] : [];
    return { problem, next: [...makeRoom(facts), ...disarm] };
  }
  if (kind === "CORRUPT") {
    const problem = "alarm CORRUPT: its data differs from the other members' data";
    return { problem, next: ["find the member that differs: kvorumctl endpoint hashkv --cluster"] };
  }
  return { problem: `alarm ${kind}`, next: ["kvorumctl alarm list"] };
}
