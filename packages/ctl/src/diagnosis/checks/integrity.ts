/** Checks of alarms and data integrity. */
import { step } from "../../advice/step.ts";
import { kvorumctl } from "../../advice/suggested-command.ts";
import {
  responsiveMembers,
  type ClusterState,
  type MemberState,
  type HistoryHash,
  NOT_COLLECTED,
  type Observation,
  quotaUsage,
  valueOf,
} from "../observations.ts";
import {
  type Check,
  CLUSTER,
  type Finding,
  type Gap,
  checkEachMember,
  kvorumMetric,
} from "../finding.ts";
import { FREE_DISK_STEP, lowDiskSpace } from "./host.ts";
import { freeSpaceSteps, space } from "./storage.ts";
import { compareAndRebuildSteps, hashCommand } from "../data-advice.ts";

/** etcd reports alarms only as text, which omits a member ID of 0. */
const ALARM = /(?:memberID:(\d+)\s+)?alarm:(\w+)/;

function listAlarms({ about, status }: MemberState): { id: bigint; kind: string }[] {
  if (about?.health !== undefined) {
    return about.health.alarms.map(({ member, alarm }) => ({
      id: BigInt(`0x${member}`),
      kind: alarm,
    }));
  }
  return (valueOf(status)?.errors ?? []).flatMap((text) => {
    const [, id = 0, kind] = ALARM.exec(text) ?? [];
    return kind === undefined ? [] : [{ id: BigInt(id), kind }];
  });
}

/** Detects alarms, which block writes. Each member's status lists the alarms of the whole cluster. */
export const alarms: Check = { name: "alarms", isQuick: true, examine: examineAlarms };

function examineAlarms(state: ClusterState): readonly Finding[] {
  const all = responsiveMembers(state).flatMap(([member]) => listAlarms(member));
  const raised = new Map(all.map((alarm) => [`${alarm.id} ${alarm.kind}`, alarm]));
  return [...raised.values()].map(({ id, kind }) => {
    const member = state.members.find((candidate) => candidate.id === id);
    const where = member?.name ?? CLUSTER;
    return { where, severity: "critical", ...describeAlarm(kind, state, member) };
  });
}

function describeAlarm(
  kind: string,
  state: ClusterState,
  member: MemberState | undefined,
): Pick<Finding, "problem" | "next"> {
  if (kind === "NOSPACE") return describeNoSpace(state, member);
  if (kind === "CORRUPT") {
    const problem = "alarm CORRUPT: its data differs from the other members' data";
    const [reference] = responsiveMembers(state).find(([other]) => other !== member) ?? [];
    const next = [
      step`find the member that differs: ${hashCommand(state)}`,
      ...(member && reference ? compareAndRebuildSteps(member, reference, state) : []),
      step`once all hashes match: ${kvorumctl("alarm disarm")}`,
    ];
    return { problem, next };
  }
  return { problem: `alarm ${kind}`, next: [kvorumctl("alarm list")] };
}

/** Below this fraction of the quota, a full database cannot be what keeps the alarm raised. */
const QUOTA_USAGE_MIN = 0.5;

/** Kvorum members raise NOSPACE for a full disk as well as for a full database. */
function describeNoSpace(
  state: ClusterState,
  member: MemberState | undefined,
): Pick<Finding, "problem" | "next"> {
  const because = (cause: string): string =>
    `alarm NOSPACE: ${cause}, so the cluster rejects writes`;
  if (member !== undefined && lowDiskSpace(member) !== undefined) {
    return { problem: because("its disk is full"), next: [FREE_DISK_STEP] };
  }
  const usage = member && valueOf(quotaUsage(member));
  const disarm = kvorumctl("alarm disarm");
  if (member === undefined || "missing" in member.status) {
    const isFull = space.examine(state).some((result) => "problem" in result);
    const next = [
      ...(isFull ? freeSpaceSteps(state) : []),
      step`if the alarm stays although the other members have free space: ${disarm}`,
    ];
    return { problem: because("a member that does not respond ran out of space"), next };
  }
  if (member.about !== undefined && usage && usage.size < usage.quota * QUOTA_USAGE_MIN) {
    const problem = because("it is still raised, although disk and database have free space");
    return { problem, next: [step`if it does not clear within ten seconds: ${disarm}`] };
  }
  // etcd does not clear the alarm automatically.
  const next = [...freeSpaceSteps(state), ...(member.about === undefined ? [disarm] : [])];
  return { problem: because("its database is full"), next };
}

/** Detects members whose data differs. Hashes are comparable only if they have the same compact revision. */
export const hashes: Check = { name: "hashes", examine: examineHashes };

function examineHashes(state: ClusterState): readonly (Finding | Gap)[] {
  const all = state.members.flatMap(({ deep: { hash } }) => ("value" in hash ? [hash.value] : []));
  return checkEachMember(
    state,
    ({ deep: { hash } }) =>
      "value" in hash && all.length > 1 && comparableHashes(all, hash.value).length === 1
        ? { missing: "it was compacted during the check" }
        : hash,
    (memberHash, member) => {
      const compared = comparableHashes(all, memberHash);
      const matchingCount = compared.filter(({ hash }) => hash === memberHash.hash).length;
      // The majority is assumed to be correct. Without a majority, every member is reported.
      return matchingCount * 2 > compared.length ? [] : [mismatchFinding(member, compared, state)];
    },
  );
}

function comparableHashes(
  all: readonly HistoryHash[],
  memberHash: HistoryHash,
): readonly HistoryHash[] {
  return all.filter(({ compactRevision }) => compactRevision === memberHash.compactRevision);
}

function mismatchFinding(
  member: MemberState,
  compared: readonly HistoryHash[],
  state: ClusterState,
): Finding {
  const differing = compared.find(({ hash }) => hash !== valueOf(member.deep.hash)?.hash);
  const reference = state.members.find(({ deep }) => valueOf(deep.hash) === differing)!;
  return {
    where: member.name,
    severity: "critical",
    problem: `its data differs from the other members' data (${compared.length} compared at the same revision)`,
    next: [
      step`verify: ${hashCommand(state)}`,
      ...compareAndRebuildSteps(member, reference, state),
    ],
  };
}

function countCorruptRecords({ deep, about }: MemberState): Observation<number> {
  if (deep.metricsAfterHash !== NOT_COLLECTED) {
    return kvorumMetric(deep.metricsAfterHash, "kvorum_damaged_records");
  }
  return { value: about?.health?.corruptRecords ?? 0 };
}

/** Detects records that are corrupt on disk. */
export const corruption: Check = {
  name: "damage",
  isQuick: true,
  examine: (state) =>
    checkEachMember(state, countCorruptRecords, (count, { name, endpoint }) => {
      if (count === 0) return [];
      const problem = `${count === 1 ? "1 record is" : `${count} records are`} corrupt on its disk`;
      const next = [
        step`identify the keys: ${hashCommand(state, endpoint)}`,
        "read each value from another member, put it again, and compact",
      ];
      return [{ where: name, severity: "critical", problem, next }];
    }),
};
