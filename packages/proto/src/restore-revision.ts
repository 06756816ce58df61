/**
 * Chooses the revision of a restored cluster. A backup knows nothing of the restores since it was taken, so only the
 * clock can supply a revision above those that their clients have seen.
 */

/** The margin above a backup's revision, for the writes that followed it, where the clock is not used. */
export const RESTORE_BUMP_DEFAULT = 1_000_000_000;

/** A watcher that has seen the last revision asks for the next one, which must be compacted too. */
export const RESTORE_BUMP_MIN = 2;

/** 2025-01-01T00:00:00Z. */
const CLOCK_EPOCH_MS = 1_735_689_600_000;
/** The rate exceeds any sustained write rate, yet stays within the 14 digits that Lua clients print exactly until 2056. */
const REVISIONS_PER_MS = 100;
/** A clock that gives a revision outside this range, from April 2025 to the year 2341, is not set. */
const CLOCK_REVISIONS = { min: 1e12, max: 1e15 };

/** True if the revision is high enough to come from the clock, so that a margin could put it ahead of the clock. */
export function isClockRevision(revision: number): boolean {
  return revision >= CLOCK_REVISIONS.min;
}

/** Rounded, so that members that are restored separately agree even if the archive grows in between. */
export function defaultRestoreRevision(highestRevision: number): number {
  return (Math.floor(highestRevision / RESTORE_BUMP_DEFAULT) + 2) * RESTORE_BUMP_DEFAULT;
}

/**
 * Returns a revision above `highestRevision` and above any that an earlier restore can have reached. It adds no margin
 * to the clock's revision, because a cluster that is ahead of the clock would be ahead of the next restore.
 */
export function chooseRestoreRevision(
  highestRevision: number,
  nowMs: number,
  warn: (message: string) => void,
): number {
  const revision = Math.floor(nowMs - CLOCK_EPOCH_MS) * REVISIONS_PER_MS;
  const lowest = Math.max(CLOCK_REVISIONS.min, highestRevision + RESTORE_BUMP_MIN);
  if (revision >= lowest && revision < CLOCK_REVISIONS.max) return revision;
  warn(
    `this host's clock (${new Date(nowMs).toISOString()}) gives no usable revision above ${highestRevision}, so the new revision ` +
      "may not exceed those of other restores; check the clock, and restart the clients that used another restore",
  );
  return defaultRestoreRevision(highestRevision);
}

/**
 * Returns the revision on which separately restored members agree without a clock. Their cluster raises it when it
 * first starts. Releases before 0.7.0 do not, so it has a margin unless that would put it ahead of the clock.
 */
export function provisionalRestoreRevision(revision: number, highestRevision: number): number {
  const base = isClockRevision(highestRevision) ? revision : highestRevision;
  return isClockRevision(base) ? base + RESTORE_BUMP_MIN : defaultRestoreRevision(base);
}
