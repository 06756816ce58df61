import type { NodeId } from "../messages.ts";

/** A set of voters that decides by majority. The empty set trivially agrees to everything. */
export type MajorityConfig = ReadonlySet<NodeId>;

/** Looks up the index that a voter has acknowledged, or undefined if it has not responded. */
export interface AckedIndexer {
  ackedIndex(id: NodeId): number | undefined;
}

export type VoteResult = "VotePending" | "VoteLost" | "VoteWon";

/**
 * The highest index acknowledged by a majority. Infinite for the empty configuration, so that it
 * leaves the decision to the other half of a joint one.
 */
export function majorityCommittedIndex(voters: MajorityConfig, acked: AckedIndexer): number {
  if (voters.size === 0) return Number.POSITIVE_INFINITY;
  const indexes: number[] = [];
  for (const id of voters) {
    insertDescending(indexes, acked.ackedIndex(id) ?? 0);
  }
  // In descending order, a majority has reached at least the index at this position.
  return indexes[Math.floor(voters.size / 2)]!;
}

function insertDescending(sorted: number[], value: number): void {
  let i = sorted.length;
  sorted.push(value);
  while (i > 0 && sorted[i - 1]! < value) {
    sorted[i] = sorted[i - 1]!;
    i--;
  }
  sorted[i] = value;
}

/** Returns the state of an election. An empty configuration wins by convention. */
export function majorityVoteResult(
  voters: MajorityConfig,
  votes: ReadonlyMap<NodeId, boolean>,
): VoteResult {
  let granted = 0;
  let missing = 0;
  for (const id of voters) {
    const vote = votes.get(id);
    if (vote === undefined) {
      missing++;
    } else if (vote) {
      granted++;
    }
  }
  const quorum = Math.floor(voters.size / 2) + 1;
  if (voters.size === 0 || granted >= quorum) return "VoteWon";
  return granted + missing >= quorum ? "VotePending" : "VoteLost";
}
