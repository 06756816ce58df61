import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import type { HistoryPoint } from "./history.ts";
import { formatZonedTime } from "../printers/wall-time.ts";

/** Formats a revision with its time, e.g. `revision 120 of 2026-12-21 14:00:03 +01:00`. */
export function formatHistoryPoint({ revision, time }: HistoryPoint): string {
  return time === undefined
    ? `revision ${revision}`
    : `revision ${revision} of ${formatZonedTime(time)}`;
}

export class HistoryUnavailableError extends CtlError {
  override readonly name = "HistoryUnavailableError";

  /** `requested` describes the requested time or revision. */
  constructor(requested: string, oldest: HistoryPoint) {
    super(
      ExitCode.error,
      `${requested} is too old: history starts at ${formatHistoryPoint(oldest)}`,
    );
  }
}

/**
 * No revision timestamps exist for the requested time, because it precedes a restore from backup or an upgrade from
 * 0.1.0.
 */
export class NoTimestampsError extends CtlError {
  override readonly name = "NoTimestampsError";

  constructor(time: string) {
    super(
      ExitCode.error,
      `no revision timestamps were recorded at ${time}: specify a revision instead`,
    );
  }
}
