/** Compares what clients were told with the changes that the cluster made. */
import type { Operation } from "./workload.ts";

export interface Change {
  readonly revision: number;
  readonly key: string;
  /** Empty for a deletion. */
  readonly value: string;
}

function reportsChange({ outcome, isDelete, value, expected, previous }: Operation): boolean {
  if (outcome !== "ok") return false;
  return isDelete ? previous !== "" : value !== "" && (expected === "" || expected === previous);
}

/** Each acknowledged write has exactly one change, each write with an unknown outcome at most one, and no other has any. */
export function findViolations(
  history: readonly Operation[],
  changes: readonly Change[],
): string[] {
  const violations: string[] = [];
  const unclaimed = new Map(changes.map((change) => [change.revision, change]));
  for (const write of history.filter(reportsChange)) {
    const change = unclaimed.get(write.revision);
    if (change?.key === write.key && change.value === write.value) unclaimed.delete(write.revision);
    else violations.push(`lost: ${JSON.stringify(write)}`);
  }
  const unknown = history.filter(({ outcome }) => outcome === "unknown");
  for (const change of unclaimed.values()) {
    const matches = ({ key, value }: Operation): boolean =>
      key === change.key && value === change.value;
    const index = unknown.findIndex(matches);
    if (index >= 0) unknown.splice(index, 1);
    else {
      const write = change.value === "" ? undefined : history.find(matches);
      violations.push(
        `applied twice, or despite its failure: ${JSON.stringify({ change, write })}`,
      );
    }
  }
  return violations;
}
