import type { ClusterState } from "./observations.ts";
import type { Check, Finding, Gap } from "./finding.ts";
import { addresses, withMoveAdvice } from "./checks/addresses.ts";
import { certificates, goClients } from "./checks/certificates.ts";
import { access } from "./checks/security.ts";
import { archive, backups } from "./checks/backups.ts";
import { divergence } from "./checks/divergence.ts";
import { alarms, corruption, hashes } from "./checks/integrity.ts";
import {
  applyLag,
  endpoints,
  leader,
  learners,
  membersDown,
  rejectedMembers,
  replicaFlags,
  voters,
} from "./checks/membership.ts";
import { faults, revisions } from "./checks/faults.ts";
import { clocks, diskSpace, diskLatency, fileLimit, memory, peers } from "./checks/host.ts";
import { connections, links, reads } from "./checks/network.ts";
import { compaction, fragmentation, growth, space } from "./checks/storage.ts";
import { splitBrain } from "./checks/split-brain.ts";
import { withoutUnsafeAdvice } from "./unsafe-advice.ts";
import { leases, watchers } from "./checks/workload.ts";
import { settings, versions } from "./checks/configuration.ts";
import { overload, withOverloadAdvice } from "./checks/overload.ts";
import { migration } from "./checks/migration.ts";

/** All checks, in the order in which their findings are displayed. */
export const CHECKS: readonly Check[] = [
  splitBrain,
  divergence,
  overload,
  addresses,
  leader,
  membersDown,
  rejectedMembers,
  migration,
  links,
  faults,
  reads,
  revisions,
  connections,
  alarms,
  hashes,
  corruption,
  endpoints,
  applyLag,
  diskSpace,
  space,
  growth,
  compaction,
  fragmentation,
  certificates,
  goClients,
  archive,
  backups,
  fileLimit,
  memory,
  diskLatency,
  peers,
  clocks,
  versions,
  settings,
  voters,
  learners,
  replicaFlags,
  leases,
  watchers,
  access,
];

export const QUICK_CHECKS: readonly Check[] = CHECKS.filter(({ isQuick }) => isQuick === true);

export interface Diagnosis {
  /** Critical findings come first. */
  readonly findings: readonly (Finding & { readonly check: string })[];
  readonly gaps: readonly (Gap & { readonly check: string })[];
}

/** True if nothing was found, and every member was heard from. */
export function isHealthy({ findings, gaps }: Diagnosis): boolean {
  return findings.length === 0 && gaps.every(({ isUnheard }) => isUnheard !== true);
}

export function diagnose(state: ClusterState, checks: readonly Check[]): Diagnosis {
  const results = checks.flatMap(({ name: check, examine }) =>
    examine(state).map((result) => ({ ...result, check })),
  );
  const problems = results.filter((result) => "problem" in result);
  const findings = withoutUnsafeAdvice(
    withOverloadAdvice(withMoveAdvice(problems, state), state),
    state,
  );
  const gaps = results.filter((result) => "reason" in result);
  const rank = ({ severity }: Finding): number => (severity === "critical" ? 0 : 1);
  return { findings: findings.toSorted((a, b) => rank(a) - rank(b)), gaps };
}
