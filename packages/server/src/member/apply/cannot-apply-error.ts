/**
 * A log entry depends on data that is corrupt on this member only. The member must stop, because it would
 * otherwise diverge from the others. The message tells the operator how to recover.
 */
export class CannotApplyError extends Error {
  override readonly name = "CannotApplyError";

  constructor(index: number, corrupt: string) {
    super(
      `log entry ${index} needs data that is corrupt on this member only: ${corrupt}. Remove the member ` +
        "from the cluster and rejoin it with an empty data directory. The other members have all its data",
    );
  }
}
