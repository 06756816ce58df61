/** Checks of a cluster that is migrating from etcd. */
import {
  type EtcdUsage,
  findEtcdVersionProblem,
  findFirstEtcdRelease,
  getConvertibleMinor,
  hasEtcdBehavior,
  type MigrationRole,
} from "@kvorum/proto";
import { type Step, step, withEffect } from "../../advice/step.ts";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { hexId } from "../../printers/table-data.ts";
import { listNames } from "../added-names.ts";
import { findLostRecords } from "../compare-records.ts";
import { compareAndRebuildSteps } from "../data-advice.ts";
import { type Check, CLUSTER, type Finding, type Gap } from "../finding.ts";
import {
  type ClusterState,
  type MemberState,
  quotaUsage,
  responsiveMembers,
  valueOf,
} from "../observations.ts";

/** The flags that decide how a member applies the log, or what it does as the leader. */
const MATCHED_FLAGS = [
  "auto-compaction-mode",
  "auto-compaction-retention",
  "quota-backend-bytes",
  "max-learners",
  "max-request-bytes",
  "max-txn-ops",
  "heartbeat-interval",
  "election-timeout",
  "auth-token",
] as const;

/** etcd shows its quota, and otherwise only the flags on its command line. */
export function readMatchedFlags(member: MemberState): ReadonlyMap<string, string> {
  const quota = valueOf(quotaUsage(member))?.quota;
  return new Map(
    MATCHED_FLAGS.flatMap((name) => {
      const isQuota = name === "quota-backend-bytes" && quota !== undefined && quota > 0;
      const value = isQuota ? String(quota) : valueOf(member.deep.settings)?.get(name);
      return value === undefined ? [] : [[name, value] as const];
    }),
  );
}

export function listEtcdMembers(state: ClusterState): MemberState[] {
  return responsiveMembers(state).flatMap(([member]) =>
    member.about === undefined ? [member] : [],
  );
}

/** Returns what the Kvorum members report, or undefined if none does. One that ignores its peers can be outdated. */
function readUsage({ members }: ClusterState): EtcdUsage | undefined {
  const all = members.flatMap(({ about }) => about?.migration?.usage ?? []);
  if (all.length === 0) return undefined;
  return { hasAuth: all.some((one) => one.hasAuth), hasAlarm: all.some((one) => one.hasAlarm) };
}

export function findVersionProblems(state: ClusterState, role: MigrationRole): string[] {
  const usage = readUsage(state);
  const versions = new Set(listEtcdMembers(state).map(({ status }) => valueOf(status)!.version));
  return [...versions].flatMap((version) => findEtcdVersionProblem(version, role, usage) ?? []);
}

export const FLAGS_DIFFER = "its flags differ from etcd's";

/** Compares a word of etcd's command line with Kvorum's report, which has decimal numbers and only the type of tokens. */
export function hasFlagValue(
  own: ReadonlyMap<string, string>,
  name: string,
  value: string,
): boolean {
  const [reported, given] = [own.get(name) ?? value, value].map((text) => text.split(",")[0]);
  return reported === given || Number(reported) === Number(given);
}

/** Returns the flags, in command-line syntax, that every etcd member sets and this member lacks. */
export function findMissingFlags(member: MemberState, state: ClusterState): string[] {
  const [first, ...others] = listEtcdMembers(state).map(readMatchedFlags);
  const own = readMatchedFlags(member);
  return [...(first ?? [])]
    .filter(
      ([name, value]) =>
        others.every((flags) => flags.get(name) === value) && !hasFlagValue(own, name, value),
    )
    .map(([name, value]) => `--${name}=${value}`);
}

/** Detects a Kvorum member whose data or flags differ from etcd's, or that cannot replicate to etcd. */
export const migration: Check = {
  name: "migration",
  isQuick: true,
  examine: (state) => [
    ...state.members.flatMap((member) => [
      ...examineMember(member, state),
      ...examineReadiness(member, state),
    ]),
    ...examineRecords(state),
    ...examineVersions(state),
  ],
};

/** A warning means that the records could not be compared, as for a user without the root role. */
function examineRecords({ recordFindings, members }: ClusterState): (Finding | Gap)[] {
  return (recordFindings ?? members.flatMap(findLostRecords)).map((finding) => {
    const { where, severity, problem, next } = finding;
    return severity === "critical"
      ? finding
      : { where, reason: [problem, ...next].join("; "), isUnconfirmed: true };
  });
}

/** Detects etcd members that were down during a conversion or added later, or that auth or an alarm has disqualified. */
function examineVersions(state: ClusterState): Finding[] {
  const details = state.members.flatMap(({ about }) => about?.migration ?? []);
  const role = details.some(({ isShadow }) => !isShadow) ? "voter" : "shadow";
  const ignored = details.flatMap(({ ignoredPeers = [] }) => ignoredPeers);
  if (role === "shadow" && ignored.length === 0) return [];
  const usage = readUsage(state);
  // An ignored member may serve no clients, because it has no quorum.
  const etcd = state.members.flatMap(({ id, name, about, status }) => {
    const peer = ignored.find((one) => one.id === hexId(id));
    const version = about === undefined ? (valueOf(status)?.version ?? peer?.version) : undefined;
    return version === undefined ? [] : [{ name, version, isIgnored: peer !== undefined }];
  });
  const older = etcd.filter(
    ({ version, isIgnored }) => isIgnored || findEtcdVersionProblem(version, role, usage),
  );
  if (older.length === 0) return [];
  const { hasAuth, hasAlarm } = usage ?? { hasAuth: true, hasAlarm: true };
  const isIgnored = older.some((member) => member.isIgnored);
  const versions = [...new Set(older.map(({ version }) => version))];
  const suit = (behavior: "plain" | "auth"): boolean =>
    usage !== undefined && versions.every((version) => hasEtcdBehavior(version, behavior));
  const isAuthCause = hasAuth && !suit("auth");
  const causes = [isAuthCause && "auth is enabled", hasAlarm && "an alarm is active"];
  const cause = suit("plain") && causes.filter(Boolean).join(" and ");
  const undo = step`${isAuthCause ? kvorumctl("auth disable") : ""}${isAuthCause && hasAlarm ? "; " : ""}${hasAlarm ? kvorumctl("alarm disarm") : ""}`;
  const switchAll = kvorumctl("migrate switch", [], { "all-at-once": true }).standalone();
  // With cluster version 3.4, Kvorum ignores every release.
  const isOn34 = details.some(({ etcdVersion }) => getConvertibleMinor(etcdVersion) === 4);
  const first = isOn34
    ? undefined
    : findFirstEtcdRelease(versions[0]!, role, { hasAuth, hasAlarm });
  const reason = isOn34
    ? "belongs to a cluster of version 3.4"
    : `applies some requests differently${cause ? ` while ${cause}` : ""}`;
  const next = [
    // A member that ignores its peers would never learn of the change.
    cause && !isIgnored && step`end that: ${undo}`,
    role === "voter" &&
      step`convert ${listNames(etcd)} together: on each, stop etcd, and start kvorum with --adopt-etcd-data --adopt-all-at-once; under systemd, run sudo ${switchAll}`,
    first !== undefined &&
      !versions.includes(first) &&
      `upgrade ${listNames(older)} to etcd ${first} or later`,
  ].flatMap((option): Step | [] => option || []);
  const problem =
    `etcd ${versions.join(", ")} on ${listNames(older)} ${reason}, so ` +
    (isIgnored ? "Kvorum exchanges no Raft messages with it" : "the members' data can diverge");
  const alternatives = next.map((option, i) => (i === 0 ? option : step`or ${option}`));
  return [{ where: CLUSTER, severity: "critical", problem, next: alternatives }];
}

/** Drops the findings that only follow from an ignored peer, because their advice concerns the network. */
export function withoutIgnoredPeerSymptoms<F extends Finding & { readonly check: string }>(
  findings: readonly F[],
  { members }: ClusterState,
): F[] {
  const affected = members.flatMap(({ name, about }) =>
    (about?.migration?.ignoredPeers ?? []).flatMap(({ id }) => {
      const peer = members.find((member) => hexId(member.id) === id);
      return peer === undefined || peer.about !== undefined ? [] : [name, peer.name];
    }),
  );
  return findings.filter(
    ({ check, where }) =>
      !affected.includes(where) || !["leader", "links", "reads"].includes(check),
  );
}

function examineMember(member: MemberState, state: ClusterState): Finding[] {
  const { name: where, about } = member;
  const { mismatchRevision, withheld, emptyPasswords } = about?.migration ?? {};
  const findings: Finding[] = [];
  if (mismatchRevision !== undefined) {
    const problem = `its data differs from etcd's at revision ${mismatchRevision}`;
    const [etcd] = listEtcdMembers(state);
    const next = [
      step`find the members that differ from the majority: ${kvorumctl("endpoint hashkv", [], { cluster: true })}`,
      ...compareAndRebuildSteps(member, etcd, state),
    ];
    findings.push({ where, severity: "critical", problem, next });
  }
  if (withheld !== undefined) {
    const next = ["convert that etcd member with --adopt-etcd-data, or remove it"];
    findings.push({
      where,
      severity: "critical",
      problem: `withholds its log from an etcd member: ${withheld}`,
      next,
    });
  }
  // A password that was removed through etcd looks like one that 0.4.0 lost, so this must not stop the migration.
  if (emptyPasswords !== undefined) {
    const problem = `has no password for ${emptyPasswords} of its users, and rejects their logins`;
    const next = [
      "do nothing if their passwords were removed on purpose",
      step`otherwise, for each user that its log names when it starts: ${kvorumctl("user passwd", ["NAME"])}`,
    ];
    findings.push({ where, severity: "warning", isAdvisory: true, problem, next });
  }
  return findings;
}

/** A Kvorum member counts as ready once it has verified its data, and has etcd's flags. */
function examineReadiness(member: MemberState, state: ClusterState): Finding[] {
  const { name: where, about } = member;
  if (about?.migration === undefined || listEtcdMembers(state).length === 0) return [];
  if (about.migration.ignoredPeers !== undefined) return [];
  const flags = findMissingFlags(member, state);
  const { verifiedRevision, mismatchRevision } = about.migration;
  const findings = [
    flags.length > 0 && {
      problem: FLAGS_DIFFER,
      next: [withEffect("restart", `restart it with ${flags.join(" ")}`)],
    },
    verifiedRevision === 0 &&
      mismatchRevision === undefined && {
        problem: "has not compared its hash with etcd's yet",
        next: [step`wait, and check again: ${kvorumctl("migrate status")}`],
      },
  ];
  return findings.flatMap((finding) =>
    finding ? [{ where, severity: "warning", ...finding }] : [],
  );
}

/** Detects etcd's files on members whose migration has been finalized. */
export const etcdFiles: Check = {
  name: "etcd-files",
  examine: ({ members }) =>
    members
      .filter(({ about }) => about?.etcdFiles !== undefined && about.migration === undefined)
      .map(({ name }) => ({
        where: name,
        severity: "warning",
        problem: "still keeps etcd's files from its conversion, which hold old values",
        next: [kvorumctl("migrate cleanup")],
      })),
};
