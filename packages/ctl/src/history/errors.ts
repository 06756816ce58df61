/** The error for a time or a revision from before history begins. */
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import type { Moment } from "./history.ts";
import { zonedTimeText } from "../printers/wall-time.ts";

/** `revision 120 of 2026-12-21 14:00:03 +01:00`. */
export function momentText({ revision, time }: Moment): string {
  return time === undefined
    ? `revision ${revision}`
    : `revision ${revision} of ${zonedTimeText(time)}`;
}

export class ForgottenError extends CtlError {
  override readonly name = "ForgottenError";

  /** `wanted` names the time or the revision. */
  constructor(wanted: string, beginning: Moment) {
    super(ExitCode.error, `${wanted} is too old: history begins with ${momentText(beginning)}`);
  }
}

/** The cluster was restored from a backup after that time, or upgraded from release 0.1.0. */
export class UntimedError extends CtlError {
  override readonly name = "UntimedError";

  constructor(time: string) {
    super(ExitCode.error, `nobody recorded the times of changes at ${time}: give a revision`);
  }
}
