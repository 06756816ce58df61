import { KVORUM_VERSION } from "../lib/version.ts";

/**
 * The other members apply a log entry that this one cannot. The member must stop, because it would otherwise diverge
 * from them. The message tells the operator how to recover.
 */
export class CannotApplyError extends Error {
  override readonly name = "CannotApplyError";

  static corruptData(index: number, corrupt: string): CannotApplyError {
    return new CannotApplyError(
      `log entry ${index} needs data that is corrupt on this member only: ${corrupt}. Remove the member ` +
        "from the cluster and rejoin it with an empty data directory. The other members have all its data",
    );
  }

  static unknownKind(index: number): CannotApplyError {
    return new CannotApplyError(
      `log entry ${index} is of a kind that this build of Kvorum ${KVORUM_VERSION} does not know. Install the ` +
        "build that the other members run, and start the member again. Its data is intact",
    );
  }
}
