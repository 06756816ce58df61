import { EtcdError, WRITE_APPLIED } from "@kvorum/proto";
import { type CallDetails, CallError, isOutcomeUnknown } from "../diagnostics/errors.ts";

/**
 * Returns the error for an operation of several requests, whose earlier `write` may have been applied. The error of the
 * last request alone would tell the application that nothing was written.
 */
export function toOutcomeUnknown(
  error: unknown,
  { method, target }: Pick<CallDetails, "method" | "target">,
): unknown {
  if (!(error instanceof EtcdError) || isOutcomeUnknown(error)) return error;
  const faults = error instanceof CallError ? error.faults : [];
  return new CallError(error, { method, target, faults, isOutcomeUnknown: true }, error.cause);
}

/** Returns the revision of a write that was applied, if the error only says that its response cannot be read. */
export function findAppliedRevision(error: unknown): number | undefined {
  if (!(error instanceof EtcdError) || !error.message.startsWith(WRITE_APPLIED)) return undefined;
  return Number(/ at revision (\d+)/.exec(error.message)?.[1] ?? 0);
}
