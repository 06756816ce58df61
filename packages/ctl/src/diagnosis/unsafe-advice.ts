/**
 * While a cluster has two sides, each looks faulty from the other. Drops the findings that compare the sides, and every
 * step that would discard a member or its data.
 */
import { hasEffect } from "../advice/step.ts";
import { agreement } from "./checks/agreement.ts";
import { divergence } from "./checks/divergence.ts";
import { findLaterRestore, oldMembers } from "./checks/old-members.ts";
import { splitBrain } from "./checks/split-brain.ts";
import type { Finding } from "./finding.ts";
import type { ClusterState } from "./observations.ts";

const SPLITS = [
  { check: splitBrain, firstStep: "resolve the split brain first" },
  { check: divergence, firstStep: "resolve the divergent histories first" },
  { check: agreement, firstStep: "resolve the members' disagreement first" },
  {
    check: { ...oldMembers, examine: findLaterRestore },
    firstStep: "decide which cluster to keep first",
  },
];

/** These checks assume that the members share one log and one member list. */
const COMPARING_CHECKS: ReadonlySet<string> = new Set([
  "agreement",
  "leader",
  "links",
  "reads",
  "endpoints",
  "behind",
  "hashes",
]);

export function withoutUnsafeAdvice<T extends Finding & { readonly check: string }>(
  findings: readonly T[],
  state: ClusterState,
): readonly T[] {
  const split = SPLITS.find(({ check }) =>
    check.examine(state).some((result) => "problem" in result),
  );
  if (split === undefined) return findings;
  // Members that disagree may still share a log, and a broken link may be the cause.
  const isReported =
    [splitBrain, divergence].includes(split.check) &&
    findings.some(({ check }) => check === split.check.name);
  return findings
    .filter(({ check }) => !isReported || !COMPARING_CHECKS.has(check))
    .map((finding) => {
      const isUnsafe = finding.next.some((step) => hasEffect(step, "discard"));
      if (finding.check === split.check.name || !isUnsafe) return finding;
      return { ...finding, next: [split.firstStep] };
    });
}
