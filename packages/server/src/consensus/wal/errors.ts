import { CorruptionError } from "../../base/lib/corruption-error.ts";
import { errorCode } from "../../base/lib/error-code.ts";

export type WalErrorCode =
  /** The directory already holds a log. */
  | "wal/exists"
  /** The directory holds no log. */
  | "wal/not-found"
  /** An earlier write or sync failed. The state on disk is unknown, so no more writes are accepted. */
  | "wal/failed"
  /** A file could not be read or written while opening the log. */
  | "wal/io"
  | "wal/closed"
  /** The write queue has exceeded its size limit. */
  | "wal/overloaded";

/** A call rejected by the log. Corrupt files are reported as `CorruptionError` instead. */
export class WalError extends Error {
  override readonly name = "WalError";
  readonly code: WalErrorCode;

  constructor(code: WalErrorCode, message: string, cause?: unknown) {
    super(message, { cause });
    this.code = code;
  }
}

/** Reports whether an error from reading the log means that its content is lost, as opposed to inaccessible. */
export function isWalDamage(error: unknown): boolean {
  const cause = error instanceof WalError ? error.cause : error;
  return cause instanceof CorruptionError || errorCode(cause) === "EIO";
}

/** Awaits a file operation and adds the file's path to its error, because the OS error message lacks it. */
export async function withPathInError<T>(
  path: string,
  kind: "read" | "written",
  work: Promise<T>,
): Promise<T> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof CorruptionError) throw error;
    throw new WalError("wal/io", `${path} cannot be ${kind}`, error);
  }
}
