import type { Raft } from "../raft.ts";

/**
 * Commits the entries that a quorum holds, if the last of them is from the leader's own term. Entries of earlier terms
 * are committed only together with such an entry (paper §5.4.2). Returns true if the commit index advanced.
 */
export function maybeCommit(raft: Raft): boolean {
  return raft.log.maybeCommit(raft.tracker.committed(), raft.term);
}
