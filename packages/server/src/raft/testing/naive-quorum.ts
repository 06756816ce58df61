import type { NodeId } from "../messages.ts";
import type { VoteResult } from "../quorum/majority.ts";

/**
 * Computes the committed index from its definition: the highest index that more than half of the voters have reached.
 */
export function naiveCommittedIndex(
  voters: ReadonlySet<NodeId>,
  acked: ReadonlyMap<NodeId, number>,
): number {
  if (voters.size === 0) return Number.POSITIVE_INFINITY;
  const reaches = (index: number): boolean =>
    [...voters].filter((id) => (acked.get(id) ?? 0) >= index).length * 2 > voters.size;
  return Math.max(0, ...[...acked.values()].filter(reaches));
}

/** Computes the vote result from its definition, by considering every outcome of the missing votes. */
export function naiveVoteResult(
  voters: ReadonlySet<NodeId>,
  votes: ReadonlyMap<NodeId, boolean>,
): VoteResult {
  const wins = (missing: boolean): boolean =>
    [...voters].filter((id) => votes.get(id) ?? missing).length * 2 > voters.size;
  if (voters.size === 0 || wins(false)) return "VoteWon";
  return wins(true) ? "VotePending" : "VoteLost";
}
