/** Runs checks, and renders their steps, so that tests can compare text. */
import { type Diagnosis, diagnose as diagnoseSteps } from "../diagnose.ts";
import type { Check } from "../finding.ts";
import type { ClusterState } from "../observations.ts";

type RenderedFinding = Omit<Diagnosis["findings"][number], "next"> & { readonly next: string[] };

export function diagnose(
  state: ClusterState,
  checks: readonly Check[],
): Omit<Diagnosis, "findings"> & { readonly findings: RenderedFinding[] } {
  const { findings, ...rest } = diagnoseSteps(state, checks);
  return {
    findings: findings.map((found) => ({ ...found, next: found.next.map(String) })),
    ...rest,
  };
}
