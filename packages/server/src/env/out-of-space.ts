import { errorCode } from "../lib/error-code.ts";

const CODES: ReadonlySet<string | undefined> = new Set(["ENOSPC", "EDQUOT"]);
/** Some libraries propagate only the system's error message, without its code. */
const TEXT = /No space left on device|Disk quota exceeded/;

/** Reports whether the error, or its cause, was raised because the disk is full. */
export function isOutOfSpace(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return CODES.has(errorCode(error)) || TEXT.test(error.message) || isOutOfSpace(error.cause);
}
