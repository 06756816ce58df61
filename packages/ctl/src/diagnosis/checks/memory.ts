/** Checks of each member's heap, and of the memory of its machine or container. */
import type { MemoryDetails } from "@kvorum/proto";
import { step } from "../../advice/step.ts";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { humanizeBytes } from "../../go/humanize.ts";
import { type Check, checkEachMember, type Finding, kvorumMetric } from "../finding.ts";
import type { ClusterState, MemberState } from "../observations.ts";
import { compactionSteps } from "./storage.ts";

const MEMORY_USAGE_MAX = 0.85;

/** Detects members that use nearly all available memory and risk being OOM-killed. */
export const memory: Check = {
  name: "memory",
  examine: (state) =>
    checkEachMember(
      state,
      ({ metrics }) => kvorumMetric(metrics, "kvorum_memory_used_ratio"),
      (ratio, { name, metrics }) => {
        if (ratio < MEMORY_USAGE_MAX) return [];
        const limit = kvorumMetric(metrics, "kvorum_memory_limit_bytes");
        const available =
          "value" in limit
            ? `the ${humanizeBytes(limit.value)} that its machine or cgroup allows`
            : "the memory of its machine or container";
        const problem = `uses ${Math.floor(ratio * 100)}% of ${available}`;
        const next = [
          step`give it more memory, or remove keys and old versions: ${kvorumctl("du", [], { top: "10" })}`,
        ];
        return [{ where: name, severity: "warning", problem, next }];
      },
    ),
};

/** Reports members that reject requests for lack of memory, or soon will. */
export const memoryBudget: Check = {
  name: "memory-budget",
  isQuick: true,
  examine: (state) =>
    state.members.flatMap((member) => {
      const details = member.about?.health?.lowMemory;
      if (details === undefined) return [];
      const findings = [describeData(details, member, state), describeClients(details)];
      // A restart with more memory is a remedy, so no finding may prevent one.
      return findings.flatMap((finding) =>
        finding ? [{ ...finding, where: member.name, isAdvisory: true }] : [],
      );
    }),
};

const SYMPTOMS: ReadonlySet<string> = new Set([
  "leader",
  "reads",
  "behind",
  "catch-up",
  "links",
  "memory-budget",
]);

/** A non-voter that has stopped for lack of memory has no leader and lags, and the advice for those would mislead. */
export function withoutMemorySymptoms<T extends Finding & { readonly check: string }>(
  findings: readonly T[],
  { members }: ClusterState,
): readonly T[] {
  const stopped = members
    .filter(({ about, relayed }) =>
      (about ?? relayed?.about)?.health?.faults.some(({ kind }) => kind === "outOfMemory"),
    )
    .map(({ name }) => name);
  return findings.filter(({ check, where }) => !(SYMPTOMS.has(check) && stopped.includes(where)));
}

type Shortage = Pick<Finding, "severity" | "problem" | "next">;

const FIND_WATCHERS_STEP = step`find the client that leaks watchers, and restart it: ${kvorumctl("client list")}`;

function describeUsage({ kind, neededBytes, limitBytes, reservedBytes }: MemoryDetails): string {
  const limit = `${humanizeBytes(limitBytes)} of ${kind === "heap" ? "heap" : "memory"}`;
  const clients = reservedBytes ? `, besides ${humanizeBytes(reservedBytes)} for its clients` : "";
  return `needs ${humanizeBytes(neededBytes)} of its ${limit}${clients}`;
}

function restartStep({ kind }: MemoryDetails): string {
  return kind === "heap"
    ? "or restart it with a larger heap: NODE_OPTIONS=--max-old-space-size=MIB, up to half of its memory"
    : "or restart it with more memory or a higher --memory-limit";
}

function describeData(
  details: MemoryDetails,
  { isLearner }: MemberState,
  state: ClusterState,
): Shortage | undefined {
  const { rejectsWrites, isDataLarge } = details;
  if (!isDataLarge) return undefined;
  const budget = humanizeBytes(details.budgetBytes);
  const outlook = isLearner
    ? `; not far above ${budget}, it stops serving`
    : `; at ${budget}, the cluster rejects puts and lease grants`;
  const deletion = step`delete keys or revoke leases, and compact again: ${kvorumctl("du", [], { top: "10" })}`;
  return {
    severity: rejectsWrites ? "critical" : "warning",
    problem:
      describeUsage(details) +
      (rejectsWrites
        ? `, and its budget is ${budget}, so the cluster rejects puts and lease grants`
        : outlook),
    next: [...compactionSteps(state, deletion), restartStep(details)],
  };
}

function describeClients({ clients }: MemoryDetails): Shortage | undefined {
  if (clients === undefined) return undefined;
  const { cause, source, connections, usedBytes } = clients;
  const size = `${humanizeBytes(usedBytes)}, nearly all the memory that it has for them`;
  const [problem, step] =
    cause === "streams"
      ? [`rejects new watchers from ${source}: its clients hold ${size}`, FIND_WATCHERS_STEP]
      : [
          `limits the connections from ${source}: its ${connections} connections take ${size}`,
          `find the program on ${source} that leaks connections, and restart it`,
        ];
  return { severity: "warning", problem, next: [step, "or restart the member with more memory"] };
}
