/** `migrate status`: shows how far a migration from etcd has come. */
import { step } from "../../advice/step.ts";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { Command } from "../../command.ts";
import { SilentExit } from "../../ctl-error.ts";
import { applyLagByMember } from "../../diagnosis/checks/membership.ts";
import { listEtcdMembers } from "../../diagnosis/checks/migration.ts";
import { diagnose, isHealthy, listUnsafe, QUICK_CHECKS } from "../../diagnosis/diagnose.ts";
import type { Check } from "../../diagnosis/finding.ts";
import {
  diagnosisJson,
  diagnosisLines,
  gapLines,
  sanitize,
} from "../../diagnosis/format-findings.ts";
import { type MemberRow, memberRows } from "../../diagnosis/member-rows.ts";
import { type ClusterState, isMigrating, valueOf } from "../../diagnosis/observations.ts";
import { ExitCode } from "../../exit-codes.ts";
import { alignLines } from "../../printers/columns.ts";
import { hexId } from "../../printers/table-data.ts";
import { DOWN_ADVICE, listNextCommands } from "./next-commands.ts";
import { isUnpromoted, NoMemberListError, observeCluster } from "./observe.ts";

const HEADER = ["member", "role", "version", "behind", "revision", "verified"];

/** The next member must not be stopped while one has no vote. */
const unpromoted: Check = {
  name: "learners",
  examine: ({ members }) =>
    members.filter(isUnpromoted).map(({ id, name }) => ({
      where: name,
      severity: "warning",
      problem: "is still a learner",
      next: [step`send this to the leader: ${kvorumctl("member promote", [hexId(id)])}`],
    })),
};

function getPhase(
  state: ClusterState,
  isSafe: boolean,
): { readonly phase: string; readonly text: string } {
  const etcd = listEtcdMembers(state).map(({ name }) => sanitize(name));
  const isAnyDown = state.members.some(({ status }) => "missing" in status);
  if (!isMigrating(state)) {
    if (etcd.length > 0) {
      return {
        phase: "etcd",
        text: isAnyDown
          ? "All members that respond run etcd."
          : `All members run etcd. To begin: ${kvorumctl("migrate check")}`,
      };
    }
    return { phase: "none", text: "The cluster runs Kvorum, and no migration is in progress." };
  }
  if (etcd.length === 0 && !isAnyDown) {
    return {
      phase: "converted",
      text: !isSafe
        ? "All listed members run Kvorum. Resolve the following before you finalize."
        : `All members run Kvorum, and etcd members can still join. To end that: ${kvorumctl("migrate finalize")}`,
    };
  }
  const isShadowOnly = state.members.every(({ about }) => about?.migration?.isShadow !== false);
  if (isShadowOnly) {
    return { phase: "shadow", text: "Kvorum follows etcd as a shadow member, and has no vote." };
  }
  return {
    phase: "mixed",
    text:
      etcd.length > 0
        ? `Still on etcd: ${etcd.join(", ")}.`
        : "All members that respond run Kvorum.",
  };
}

export const migrateStatus: Command = async (context) => {
  const { state } = await observeCluster(context).catch((error: unknown) => {
    if (error instanceof NoMemberListError) context.io.err(`${DOWN_ADVICE}\n`);
    throw error;
  });
  const next = listNextCommands(state);
  const diagnosis = diagnose(state, [...QUICK_CHECKS, unpromoted]);
  const isSafe = listUnsafe(diagnosis).length === 0;
  const securityGaps = diagnosis.gaps.filter(({ check }) => check === "security");
  const lag = applyLagByMember(state);
  const { phase, text } = getPhase(state, isSafe);
  const toJson = ({ member, role, release }: MemberRow) => ({
    name: member.name,
    id: hexId(member.id),
    role: member.about?.migration?.isShadow === true ? "shadow" : role,
    version: release,
    behind: lag.get(member.id),
    revision: valueOf(member.status)?.header?.revision,
    verifiedRevision: state.recordFindings?.some(({ where }) => where === member.name)
      ? undefined
      : member.about?.migration?.verifiedRevision || undefined,
  });
  const members = memberRows(state, diagnosis).map(toJson);
  const rows = members.map(({ name, role, version, behind, revision, verifiedRevision }) =>
    [name, role, version, behind, revision, verifiedRevision].map((cell) =>
      sanitize(String(cell ?? "-")),
    ),
  );
  const cells = [HEADER.map((name) => name.toUpperCase()), ...rows];
  await context.print({
    kind: "listing",
    lines: (style) => [
      ...alignLines(cells, (column) => column >= HEADER.indexOf("behind")),
      "",
      text,
      ...next,
      ...(isSafe && isHealthy(diagnosis)
        ? gapLines({ gaps: securityGaps }, style)
        : diagnosisLines(diagnosis, style)),
    ],
    table: () => ({ header: HEADER, rows }),
    json: () => ({ phase, ...diagnosisJson(diagnosis), healthy: isSafe, members, next }),
  });
  if (!isSafe) throw new SilentExit(ExitCode.attention);
};
