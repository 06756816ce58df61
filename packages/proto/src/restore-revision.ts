/** The default bump of a restore's revision, beyond any that a client can have seen. */
export const RESTORE_BUMP_DEFAULT = 1_000_000_000;

/** Rounded, so that members that are restored separately agree even if the archive grows in between. */
export function defaultRestoreRevision(highestRevision: number): number {
  return (Math.floor(highestRevision / RESTORE_BUMP_DEFAULT) + 2) * RESTORE_BUMP_DEFAULT;
}
