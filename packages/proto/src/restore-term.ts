/** A restored cluster derives its first Raft term from the clock, so every response header dates the restore. */

/** 2025-01-01T00:00:00Z. */
const TERM_EPOCH_MS = 1_735_689_600_000;
/** Terms derived from the clock must advance faster than elections can, yet fit a signed 32-bit integer until 2042. */
const MS_PER_TERM = 250;
/** A member that campaigns without pause takes two years to reach this term. */
const RESTORED_TERM_MIN = 50_000_000;
/** Leader transfers, or a member that lags, can account for this many terms in no time. */
const TERM_SLACK = 20;

export function getRestoreTerm(wallMs: number): number {
  return Math.floor((wallMs - TERM_EPOCH_MS) / MS_PER_TERM);
}

export function isRestoredTerm(term: number): boolean {
  return term >= RESTORED_TERM_MIN;
}

/** Reports whether the cluster in `term` was restored, and the one in `otherTerm` either earlier or never. */
export function isLaterRestore(term: number, otherTerm: number): boolean {
  return isRestoredTerm(term) && term > otherTerm;
}

/** Reports whether the member has had no leader since it was restored from a backup that lists one of `memberIds`. */
export function isPendingRestore(
  term: number,
  sourceMemberIds: readonly string[] | undefined,
  memberIds: readonly bigint[],
): boolean {
  return term === 1 && memberIds.some((id) => sourceMemberIds?.includes(id.toString(16)) === true);
}

/** Reports whether the term has risen further from `earlierTerm` than elections can raise it in `elapsedMs`. */
export function isTermJump(term: number, earlierTerm: number, elapsedMs: number): boolean {
  return (
    isRestoredTerm(term) && term - earlierTerm > TERM_SLACK + Math.max(0, elapsedMs) / MS_PER_TERM
  );
}
