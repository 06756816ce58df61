/** The state of the cluster's memory, as the leader's routines see it. */
export interface MemoryPressure {
  /**
   * True while the store takes so much of a member's memory that writes will soon be rejected, or already are. It
   * follows a compaction with a delay of some seconds, because garbage must be collected first.
   */
  readonly isNearlyExhausted: boolean;
  /** The budget of the voter that is shortest of memory, while `isNearlyExhausted`. */
  readonly shortage: { readonly budgetBytes: number; readonly isExhausted: boolean } | undefined;
}
