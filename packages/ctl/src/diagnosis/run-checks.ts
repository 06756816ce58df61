/** All checks, in the order in which their findings are displayed. To add a check, create its file and list it here. */
import type { ClusterState } from "./observations.ts";
import type { Check, Finding, Gap } from "./finding.ts";
import { access } from "./checks/access.ts";
import { alarms } from "./checks/alarms.ts";
import { backups } from "./checks/backups.ts";
import { applyLag } from "./checks/apply-lag.ts";
import { certificates } from "./checks/certificates.ts";
import { clocks } from "./checks/clocks.ts";
import { compaction } from "./checks/compaction.ts";
import { corruption } from "./checks/corruption.ts";
import { diskSpace } from "./checks/disk-space.ts";
import { diskLatency } from "./checks/disk-latency.ts";
import { endpoints } from "./checks/endpoints.ts";
import { fileLimit } from "./checks/file-limit.ts";
import { fragmentation } from "./checks/fragmentation.ts";
import { growth } from "./checks/growth.ts";
import { hashes } from "./checks/hashes.ts";
import { leader } from "./checks/leader.ts";
import { learners } from "./checks/learners.ts";
import { leases } from "./checks/leases.ts";
import { membersDown } from "./checks/members-down.ts";
import { memory } from "./checks/memory.ts";
import { peers } from "./checks/peers.ts";
import { rejectedMembers } from "./checks/rejected-members.ts";
import { settings } from "./checks/settings.ts";
import { space } from "./checks/quota.ts";
import { versions } from "./checks/versions.ts";
import { voters } from "./checks/voters.ts";
import { watchers } from "./checks/watchers.ts";

export const CHECKS: readonly Check[] = [
  leader,
  membersDown,
  rejectedMembers,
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
  leases,
  watchers,
  access,
];

export interface Diagnosis {
  /** Critical findings come first. */
  readonly findings: readonly (Finding & { readonly check: string })[];
  readonly gaps: readonly (Gap & { readonly check: string })[];
}

export function diagnose(state: ClusterState, checks: readonly Check[]): Diagnosis {
  const results = checks.flatMap(({ name: check, examine }) =>
    examine(state).map((result) => ({ ...result, check })),
  );
  const findings = results.filter((result) => "problem" in result);
  const gaps = results.filter((result) => "reason" in result);
  const rank = ({ severity }: Finding): number => (severity === "critical" ? 0 : 1);
  return { findings: findings.toSorted((a, b) => rank(a) - rank(b)), gaps };
}
