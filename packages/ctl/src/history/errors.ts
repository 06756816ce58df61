/** Errors for a time or revision that predates the available history. */
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import type { Moment } from "./history.ts";
import { zonedTimeText } from "../printers/wall-time.ts";

/** Formats a revision with its time, e.g. `revision 120 of 2026-12-21 14:00:03 +01:00`. */
export function momentText({ revision, time }: Moment): string {
  return time === undefined
    ? `revision ${revision}`
    : `revision ${revision} of ${zonedTimeText(time)}`;
}

export class ForgottenError extends CtlError {
  override readonly name = "ForgottenError";

  /** `requested` describes the requested time or revision. */
  constructor(wanted: string, beginning: Moment) {
    super(ExitCode.error, `${wanted} is too old: history starts at ${momentText(beginning)}`);
  }
}

/**
 * No revision timestamps exist for that time: the cluster was later restored from a backup or upgraded from
 * 0.1.0.
 */
export class UntimedError extends CtlError {
  override readonly name = "UntimedError";

  constructor(time: string) {
    super(
      ExitCode.error,
      `no revision timestamps were recorded at ${time}: specify a revision instead`,
    );
  }
}
