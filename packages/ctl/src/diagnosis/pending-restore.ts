/** Recognizes a restored member before its first election, which gives it the term that dates the restore. */

/** Reports whether the member has had no leader since it was restored from a backup that lists one of `memberIds`. */
export function isPendingRestore(
  raftTerm: number,
  sourceMemberIds: readonly string[] | undefined,
  memberIds: readonly bigint[],
): boolean {
  return (
    raftTerm === 1 && memberIds.some((id) => sourceMemberIds?.includes(id.toString(16)) === true)
  );
}
