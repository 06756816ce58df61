/** Tells the differences that the members already had under etcd from those that a conversion has caused. */
import { FLAGS_DIFFER, hasFlagValue, readMatchedFlags } from "./checks/migration.ts";
import { listContentDifferences } from "./checks/security-settings.ts";
import type { Diagnosis } from "./diagnose.ts";
import type { ClusterState, MemberState } from "./observations.ts";

export type EtcdFlags = Readonly<Record<string, string>>;

/** Returns undefined unless the member runs etcd and responds. */
export function readEtcdFlags(member: MemberState): EtcdFlags | undefined {
  const isEtcd = member.about === undefined && "value" in member.status;
  return isEtcd ? Object.fromEntries(readMatchedFlags(member)) : undefined;
}

/**
 * `migrate check` accepts members with different limits, and cannot see the contents of etcd's files, so neither may
 * stop a roll. A flag that `converted` has lost still does, and so does a security setting that only some members have.
 */
export function withoutInheritedDifferences(
  diagnosis: Diagnosis,
  state: ClusterState,
  converted: MemberState,
  before: EtcdFlags | undefined,
): Diagnosis {
  const own = readMatchedFlags(converted);
  const hasKeptFlags =
    before !== undefined &&
    Object.entries(before).every(([name, value]) => hasFlagValue(own, name, value));
  const contents = new Set(listContentDifferences(state).map(({ problem }) => problem));
  const findings = diagnosis.findings.filter(({ where, problem }) =>
    problem === FLAGS_DIFFER ? where === converted.name && !hasKeptFlags : !contents.has(problem),
  );
  return { ...diagnosis, findings };
}
