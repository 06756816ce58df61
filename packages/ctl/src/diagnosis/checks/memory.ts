/** Checks of each member's heap, and of the memory of its machine or container. */
import type { MemoryDetails } from "@kvorum/proto";
import { humanizeBytes } from "../../go/humanize.ts";
import { type Check, checkEachMember, type Finding, kvorumMetric } from "../finding.ts";
import type { ClusterState } from "../observations.ts";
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
          "give it more memory, or remove keys and old versions: kvorumctl du --top 10",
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
    state.members.flatMap(({ name, about }) => {
      const details = about?.health?.lowMemory;
      return details === undefined ? [] : [toFinding(name, details, state)];
    }),
};

function toFinding(where: string, details: MemoryDetails, state: ClusterState): Finding {
  const { kind, neededBytes, budgetBytes, limitBytes, rejectsWrites, rejectsWatchers } = details;
  const limit = `${humanizeBytes(limitBytes)} of ${kind === "heap" ? "heap" : "memory"}`;
  const usage = `needs ${humanizeBytes(neededBytes)} of its ${limit}`;
  const raise =
    kind === "heap"
      ? "or restart it with a larger heap: NODE_OPTIONS=--max-old-space-size=MIB, up to half of its memory"
      : "or restart it with more memory";
  // A restart with more memory is a remedy, so the finding must not prevent one.
  const base = {
    where,
    isAdvisory: true,
    severity: rejectsWatchers ? "critical" : "warning",
  } as const;
  if (rejectsWatchers && !rejectsWrites) {
    return {
      ...base,
      problem: `rejects new watchers: it ${usage}, about ${humanizeBytes(details.watcherBytes)} for watchers`,
      next: [
        "find the client that leaks watchers, and restart it: kvorumctl top --sort watchers",
        raise,
      ],
    };
  }
  return {
    ...base,
    problem: rejectsWrites
      ? `${usage}, so it rejects new watchers, and the cluster rejects puts and lease grants`
      : `${usage}; at ${humanizeBytes(budgetBytes)}, the cluster rejects puts and lease grants`,
    next: [
      ...compactionSteps(
        state,
        "delete keys or revoke leases, and compact again: kvorumctl du --top 10",
      ),
      raise,
    ],
  };
}
