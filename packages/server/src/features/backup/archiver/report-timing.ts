/** How often the archiver reports, and how much lag is normal. All members derive both from its upload interval. */

export interface ReportTiming {
  /** The longest time between two reports while something is not restorable. */
  readonly busyMs: number;
  /** Each report of an idle cluster is archived, which extends the restorable time and detects an outage. */
  readonly idleMs: number;
  /** Allows for a whole interval before an upload, and another before a takeover. */
  readonly lagLimitMs: number;
}

/** The shortest timing, which also applies to the archives of release 0.3.0. */
export const FIXED_TIMING: ReportTiming = { busyMs: 1_000, idleMs: 30_000, lagLimitMs: 60_000 };

export function reportTiming(uploadIntervalMs: number): ReportTiming {
  const { busyMs, idleMs, lagLimitMs } = FIXED_TIMING;
  return {
    busyMs: Math.max(busyMs, uploadIntervalMs),
    idleMs: Math.max(idleMs, uploadIntervalMs),
    lagLimitMs: Math.max(lagLimitMs, 2 * uploadIntervalMs),
  };
}
