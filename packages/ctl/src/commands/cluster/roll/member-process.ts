/** Tells one process of a member from the next. It never compares the clocks of two hosts. */
import { processStartTime } from "../../../diagnosis/metrics.ts";
import { formatRelease, type MemberState, valueOf } from "../../../diagnosis/observations.ts";
import { hasOwnMetrics } from "../../../diagnosis/stop-safety.ts";

export interface MemberProcess {
  /** By the member's own clock. */
  readonly startMs: number;
  readonly release: string;
}

/** The start time may be rounded to seconds. */
export const START_ERROR_MS = 1_000;

export function findProcess(member: MemberState): MemberProcess | undefined {
  const startMs = hasOwnMetrics(member) ? processStartTime(valueOf(member.metrics)) : undefined;
  const release = formatRelease(member);
  return startMs === undefined || release === undefined ? undefined : { startMs, release };
}

/**
 * Reports whether the member's process has started since `sinceMs`, a time of this host. `before` is the process that ran
 * then. Without one, the member may only have been out of reach, so its uptime decides.
 */
export function hasRestarted(
  member: MemberState,
  before: MemberProcess | undefined,
  sinceMs: number,
): boolean {
  const current = findProcess(member);
  if (current === undefined) return false;
  if (before !== undefined && current.release !== before.release) return true;
  if (current.startMs === before?.startMs) return false;
  // etcd derives its start time from the boot time, which moves when the clock is set, so the uptime must agree.
  const clock = valueOf(member.deep.clock);
  if (clock === undefined) return true;
  return current.startMs - clock.aheadMs >= sinceMs - clock.errorMs - START_ERROR_MS;
}
