/** The results of checks. */
import type { ClusterFacts, Fact, MemberFacts } from "./observations.ts";
import type { Metrics } from "./metrics.ts";

export type Severity = "critical" | "warning";

/** Something that needs attention. */
export interface Finding {
  /** The name of a member, or "cluster". */
  readonly where: string;
  /** critical: clients notice, or will after the next fault. */
  readonly severity: Severity;
  readonly problem: string;
  /** Milliseconds since 1970, if known. */
  readonly since?: number | undefined;
  /** The steps that mend it, each a command or one sentence. */
  readonly next: readonly string[];
}

/** A check that could not be made. It must not look like one that found nothing. */
export interface Gap {
  readonly where: string;
  readonly reason: string;
}

export interface Check {
  /** The subject, for "not checked: NAME". */
  readonly name: string;
  /** True if `status` makes the check, too. */
  readonly isQuick?: true;
  readonly examine: (facts: ClusterFacts) => readonly (Finding | Gap)[];
}

export const CLUSTER = "cluster";

/**
 * Examines one fact of every member that answers. Members without the fact leave a gap.
 */
export function ofEach<T>(
  { members }: ClusterFacts,
  factOf: (member: MemberFacts) => Fact<T>,
  examine: (value: T, member: MemberFacts) => readonly Finding[],
): readonly (Finding | Gap)[] {
  return members
    .filter(({ status }) => "value" in status)
    .flatMap((member): readonly (Finding | Gap)[] => {
      const fact = factOf(member);
      if ("value" in fact) return examine(fact.value, member);
      return [{ where: member.name, reason: fact.missing }];
    });
}

/** A metric that etcd and earlier releases do not have. */
export function ownMetric(metrics: Fact<Metrics>, name: string): Fact<number> {
  if ("missing" in metrics) return metrics;
  const value = metrics.value.value(name);
  return value === undefined ? { missing: "not in the metrics" } : { value };
}
