import type { Step } from "../advice/step.ts";
import type { ClusterState, Observation, MemberState } from "./observations.ts";
import type { Metrics } from "./metrics.ts";

export type Severity = "critical" | "warning";

export interface Finding {
  /** The name of a member, or "cluster". */
  readonly where: string;
  /** Critical means that clients are affected, or will be after the next failure. */
  readonly severity: Severity;
  readonly problem: string;
  /** The name of the member at the other end, if the finding is about a link. */
  readonly peer?: string;
  /** Marks a finding that is no reason to postpone stopping, converting or promoting a member. */
  readonly isAdvisory?: boolean;
  /** The start time in Unix milliseconds, if known. */
  readonly since?: number | undefined;
  /** The steps that fix the problem, each a command or one sentence. */
  readonly next: readonly Step[];
}

/** A state that an operator has chosen, and that others may need to know. It does not affect the exit status. */
export interface Note extends Pick<Finding, "next"> {
  readonly kind: "block" | "limit" | "backup" | "compaction" | "setting" | "security";
  readonly text: string;
}

/** A check that could not run. It must not be mistaken for a check that passed. */
export interface Gap {
  readonly where: string;
  readonly reason: string;
  /** True if there is no evidence that a member serves, so that the cluster cannot be called healthy. */
  readonly isUnheard?: true;
  /** True if the member runs, but too little is known about it to stop another member. */
  readonly isUnconfirmed?: true;
}

/** The reason of the only gap that hides nothing: a member that has just started has no trend to check. */
export const TOO_EARLY = "available six hours after the member starts";

export interface Check {
  /** The name used by `--skip` and in "Not checked" lines. */
  readonly name: string;
  /** True if `status` also runs the check. */
  readonly isQuick?: true;
  readonly examine: (state: ClusterState) => readonly (Finding | Gap)[];
  readonly listNotes?: (state: ClusterState) => readonly Note[];
}

export const CLUSTER = "cluster";

/** Runs `examine` on one observation of each responsive member. A missing observation produces a gap. */
export function checkEachMember<T>(
  { members }: ClusterState,
  select: (member: MemberState) => Observation<T>,
  examine: (value: T, member: MemberState) => readonly Finding[],
): readonly (Finding | Gap)[] {
  return members
    .filter(({ status }) => "value" in status)
    .flatMap((member): readonly (Finding | Gap)[] => {
      const observation = select(member);
      if ("value" in observation) return examine(observation.value, member);
      return [{ where: member.name, reason: observation.missing }];
    });
}

/** Reads a Kvorum-specific metric, which etcd lacks. */
export function kvorumMetric(metrics: Observation<Metrics>, name: string): Observation<number> {
  if ("missing" in metrics) return metrics;
  const value = metrics.value.value(name);
  return value === undefined ? { missing: "not in the metrics" } : { value };
}
